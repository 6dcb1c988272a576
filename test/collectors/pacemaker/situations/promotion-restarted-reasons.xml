<reason resource="db" kind="soon" name="" />
<reason resource="vip" kind="soon" name="" />
<proof node="node1" state="deferred" />
<!-- 9 -->
