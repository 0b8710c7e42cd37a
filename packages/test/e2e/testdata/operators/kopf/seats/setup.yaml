apiVersion: bench.example.com/v1
kind: Pool
metadata:
  name: ide
spec:
  size: 5
