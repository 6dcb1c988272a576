<reason resource="vip" kind="soon" name="" />
<failed resource="db" node="node2" />
<proof node="node1" state="deferred" />
<!-- 10 -->
