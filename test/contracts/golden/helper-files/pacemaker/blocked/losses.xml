<reason resource="stuck" kind="failed" name="touchy" detail="" nodes="node2" effects="moves touchy to node2" />
<reason resource="ignored" kind="failed" name="touchy" detail="" nodes="node2" effects="moves touchy to node2" />
<reason resource="touchy" kind="failed" name="touchy" detail="" nodes="node2" effects="moves touchy to node2" />
<!-- 1 -->
