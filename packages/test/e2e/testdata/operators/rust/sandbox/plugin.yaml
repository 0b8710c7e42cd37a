apiVersion: bench.example.com/v1
kind: Sandbox
metadata:
  name: plugin
spec:
  image: plugin:1
