<reason resource="vip" kind="failed" name="vip" detail="" nodes="node2" effects="starts vip on node2" />
<reboot node="node1" complete="true" />
<proof node="node1" state="complete" />
<!-- 6 -->
