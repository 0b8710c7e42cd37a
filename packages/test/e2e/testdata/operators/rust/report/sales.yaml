apiVersion: bench.example.com/v1
kind: Report
metadata:
  name: sales
spec:
  schedule: 0 3 29 2 *
  query: leap-year-sales
  paused: false
