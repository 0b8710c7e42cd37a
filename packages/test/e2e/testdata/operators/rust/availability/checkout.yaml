apiVersion: example.com/v1
kind: ServiceLevel
metadata:
  name: checkout
spec:
  deployment: checkout
  min: 2
  max: 4
