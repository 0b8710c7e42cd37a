apiVersion: example.com/v1
kind: Rotation
metadata: {name: webhook}
spec: {secret: webhook, revision: 0}
