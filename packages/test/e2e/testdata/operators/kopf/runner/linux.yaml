apiVersion: bench.example.com/v1
kind: Runner
metadata:
  name: linux
spec:
  buildNamespace: builds
