apiVersion: example.com/v1
kind: Migration
metadata:
  name: add-email
spec:
  statement: ALTER TABLE users ADD email text
