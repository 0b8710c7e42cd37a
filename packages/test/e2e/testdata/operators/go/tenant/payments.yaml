apiVersion: bench.example.com/v1
kind: Tenant
metadata:
  name: payments
spec:
  pods: 10
