apiVersion: bench.example.com/v1
kind: HostRecord
metadata:
  name: printer
spec:
  host: printer.office.example
  address: 192.0.2.7
