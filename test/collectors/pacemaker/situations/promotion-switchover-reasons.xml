<reason resource="vip" kind="failed" name="db" detail="" nodes="node2 node1" effects="promotes db on node2, starts vip on node2" />
<proof node="node1" state="deferred" />
<!-- 16 -->
