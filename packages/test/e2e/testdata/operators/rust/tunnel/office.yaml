apiVersion: bench.example.com/v1
kind: Tunnel
metadata:
  name: office
spec:
  endpoint: vpn.example.com:51820
