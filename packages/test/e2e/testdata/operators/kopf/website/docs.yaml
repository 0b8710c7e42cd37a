apiVersion: example.com/v1
kind: Website
metadata:
  name: docs
spec:
  page: Hello
  replicas: 1
