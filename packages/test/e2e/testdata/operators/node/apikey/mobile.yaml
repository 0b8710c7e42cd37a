apiVersion: example.com/v1
kind: ApiClient
metadata:
  name: mobile
spec:
  scopes:
  - read
