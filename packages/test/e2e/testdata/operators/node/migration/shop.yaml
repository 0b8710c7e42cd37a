apiVersion: example.com/v1
kind: Schema
metadata: {name: shop}
spec: {version: 1}
