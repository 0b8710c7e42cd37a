apiVersion: example.com/v1
kind: Tunnel
metadata: {name: metrics}
spec: {gateway: edge}
