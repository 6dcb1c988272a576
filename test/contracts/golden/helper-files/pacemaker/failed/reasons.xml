<reason resource="broken" kind="failed" name="broken" detail="" nodes="node1 node2 node3" effects="starts broken on node2" />
<failed resource="ping" node="node2" />
<!-- 1 -->
