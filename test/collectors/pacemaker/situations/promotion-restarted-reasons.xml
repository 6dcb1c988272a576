<reason resource="db" kind="soon" name="" />
<reason resource="vip" kind="soon" name="" />
<reboot node="node1" complete="false"><uncertain resource="db" /></reboot>
<proof node="node1" state="deferred" />
<!-- 9 -->
