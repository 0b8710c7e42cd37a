apiVersion: example.com/v1
kind: Preview
metadata:
  name: pr-42
spec:
  image: nginx:1.27
