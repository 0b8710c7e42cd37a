apiVersion: bench.example.com/v1
kind: Pipeline
metadata:
  name: audit
spec:
  shipper: shipper
  filters:
  - parse
  - redact
  - forward
