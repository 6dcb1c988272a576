<reason resource="pinned" kind="ban" name="pinned" detail="" nodes="node2 node3" effects="" />
<!-- 1 -->
