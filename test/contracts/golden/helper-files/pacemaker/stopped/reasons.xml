<reason resource="banned" kind="ban" name="banned" detail="" nodes="node1 node2 node3" effects="starts banned on node2" />
<reason resource="big" kind="full" name="" detail="" nodes="" effects="starts big on node2" />
<reason resource="off" kind="disabled" name="off" detail="" nodes="" effects="starts off on node2, starts after on node3" />
<reason resource="after" kind="disabled" name="off" detail="" nodes="" effects="starts off on node2, starts after on node3" />
<reason resource="geo" kind="ticketLost" name="site" detail="" nodes="" effects="starts geo on node3" />
<reason resource="cold" kind="unfit" name="cold" detail="" nodes="node1 node2 node3" effects="promotes cold on node1" />
<!-- 1 -->
