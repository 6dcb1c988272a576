<proof node="node1" state="deferred" />
<!-- 14 -->
