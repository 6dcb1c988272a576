<reason resource="vip" kind="soon" name="" />
<reboot node="node1" complete="false"><uncertain resource="db" /></reboot>
<proof node="node1" state="busy" />
<!-- 6 -->
