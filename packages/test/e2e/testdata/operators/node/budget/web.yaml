apiVersion: example.com/v1
kind: Guard
metadata: {name: web}
spec: {minimum: 1}
