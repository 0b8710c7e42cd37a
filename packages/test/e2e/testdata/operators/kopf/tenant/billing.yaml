apiVersion: example.com/v1
kind: Tenant
metadata: {name: billing}
spec: {memory: 256Mi}
