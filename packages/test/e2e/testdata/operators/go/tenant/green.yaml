apiVersion: example.com/v1
kind: Tenant
metadata:
  name: green
spec:
  pods: 5
