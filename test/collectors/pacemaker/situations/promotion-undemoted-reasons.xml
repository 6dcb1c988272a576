<reason resource="vip" kind="soon" name="" />
<proof node="node1" state="deferred" />
<!-- 19 -->
