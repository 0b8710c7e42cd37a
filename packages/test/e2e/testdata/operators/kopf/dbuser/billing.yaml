apiVersion: example.com/v1
kind: DatabaseUser
metadata:
  name: billing
spec:
  version: 1
