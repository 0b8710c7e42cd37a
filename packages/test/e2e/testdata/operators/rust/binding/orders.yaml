apiVersion: example.com/v1
kind: ServiceBinding
metadata:
  name: orders
spec:
  service: postgres
