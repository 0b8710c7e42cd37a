apiVersion: example.com/v1
kind: HostRecord
metadata:
  name: printer
spec:
  host: printer.office
  address: 192.0.2.10
