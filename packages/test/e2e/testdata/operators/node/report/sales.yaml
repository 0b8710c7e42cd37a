apiVersion: example.com/v1
kind: ScheduledReport
metadata:
  name: sales
spec:
  schedule: 0 6 1 7 *
  query: SELECT sum(total) FROM orders
