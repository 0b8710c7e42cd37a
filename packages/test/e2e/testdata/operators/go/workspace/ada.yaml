apiVersion: bench.example.com/v1
kind: Workspace
metadata:
  name: ada
spec:
  image: code-server:4
  shards: 64
