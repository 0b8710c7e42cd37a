apiVersion: bench.example.com/v1
kind: Site
metadata:
  name: docs
spec:
  host: docs.example.com
  port: 8080
