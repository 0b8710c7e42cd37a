apiVersion: example.com/v1
kind: AllowedRange
metadata:
  name: vendor
spec:
  cidr: 198.51.100.0/24
