apiVersion: v1
kind: ConfigMap
metadata:
  name: shop-config
data:
  locale: en
