apiVersion: example.com/v1
kind: ShardSet
metadata:
  name: store
spec:
  shards: 2
