apiVersion: example.com/v1
kind: Route
metadata:
  name: shop
spec:
  host: shop.example.com
  service: shop
  port: 80
