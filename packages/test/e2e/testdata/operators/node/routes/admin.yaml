apiVersion: example.com/v1
kind: Route
metadata: {name: admin}
spec: {path: /admin}
