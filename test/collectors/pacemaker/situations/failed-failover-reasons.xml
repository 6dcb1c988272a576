<reason resource="vip" kind="failed" name="vip" detail="" nodes="node2" effects="starts vip on node2" />
<proof node="node1" state="complete" />
<!-- 6 -->
