apiVersion: bench.example.com/v1
kind: Seat
metadata:
  name: ada
spec:
  pool: ide
  user: ada
