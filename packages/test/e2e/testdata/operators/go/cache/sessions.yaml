apiVersion: bench.example.com/v1
kind: Cache
metadata:
  name: sessions
spec:
  size: 1Gi
  retain: false
