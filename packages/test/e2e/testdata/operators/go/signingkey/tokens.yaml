apiVersion: example.com/v1
kind: SigningKey
metadata:
  name: tokens
spec:
  issuer: login
