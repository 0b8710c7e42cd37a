apiVersion: bench.example.com/v1
kind: Hibernation
metadata:
  name: night
spec:
  deployment: staging
  asleep: true
