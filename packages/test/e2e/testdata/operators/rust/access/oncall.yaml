apiVersion: bench.example.com/v1
kind: Grant
metadata:
  name: oncall
spec:
  user: ada
  role: view
