apiVersion: example.com/v1
kind: Pool
metadata: {name: batch}
spec: {size: 1}
