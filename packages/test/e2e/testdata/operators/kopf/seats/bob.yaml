apiVersion: bench.example.com/v1
kind: Seat
metadata:
  name: bob
spec:
  pool: ide
  user: bob
