apiVersion: example.com/v1
kind: Migration
metadata:
  name: index-email
spec:
  statement: CREATE INDEX ON users (email)
