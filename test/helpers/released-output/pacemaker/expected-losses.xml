<reason resource="pinned" kind="constraint" name="pinned" detail="pin" nodes="node2" effects="moves pinned to node2" />
