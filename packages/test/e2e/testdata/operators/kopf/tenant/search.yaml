apiVersion: example.com/v1
kind: Tenant
metadata: {name: search}
spec: {memory: 1Gi}
