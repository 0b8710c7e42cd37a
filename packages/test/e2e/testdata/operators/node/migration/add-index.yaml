apiVersion: bench.example.com/v1
kind: Migration
metadata:
  name: add-index
spec:
  image: migrate:4
  version: '42'
