apiVersion: bench.example.com/v1
kind: FlagSet
metadata:
  name: checkout
spec:
  configMap: shop-config
  enabled:
  - wallet
