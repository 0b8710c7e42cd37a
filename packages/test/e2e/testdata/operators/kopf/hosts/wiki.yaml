apiVersion: example.com/v1
kind: HostRecord
metadata:
  name: wiki
spec:
  host: wiki.office
  address: 192.0.2.20
