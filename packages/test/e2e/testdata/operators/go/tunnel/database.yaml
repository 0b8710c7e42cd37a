apiVersion: example.com/v1
kind: Tunnel
metadata: {name: database}
spec: {gateway: edge}
