apiVersion: bench.example.com/v1
kind: Proxy
metadata:
  name: edge
spec:
  upstream: blue:8080
