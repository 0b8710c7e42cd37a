apiVersion: example.com/v1
kind: Sandbox
metadata:
  name: scratch
spec:
  user: bob
