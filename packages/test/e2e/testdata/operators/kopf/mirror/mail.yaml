apiVersion: example.com/v1
kind: SecretMirror
metadata:
  name: mail
spec:
  secret: smtp
  namespaces:
  - team-a
  - team-b
