apiVersion: check.example.com/v1
kind: Site
metadata: { name: shop }
spec: { storage: 1Gi }
