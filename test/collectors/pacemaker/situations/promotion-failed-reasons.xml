<reason resource="vip" kind="soon" name="" />
<proof node="node1" state="busy" />
<!-- 6 -->
