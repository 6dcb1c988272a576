<reason resource="vip" kind="soon" name="" />
<failed resource="db" node="node2" />
<reboot node="node1" complete="false"><uncertain resource="db" /></reboot>
<proof node="node1" state="deferred" />
<!-- 10 -->
