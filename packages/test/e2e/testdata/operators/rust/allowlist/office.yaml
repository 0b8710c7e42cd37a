apiVersion: example.com/v1
kind: AllowedRange
metadata:
  name: office
spec:
  cidr: 192.0.2.0/24
