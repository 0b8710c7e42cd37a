apiVersion: bench.example.com/v1
kind: Availability
metadata:
  name: web
spec:
  app: web
  minAvailable: 1
