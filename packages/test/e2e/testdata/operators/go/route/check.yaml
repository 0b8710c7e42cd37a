command: [../operators, route]
setup: [crd.yaml]
steps:
  - apply: shop.yaml
  - { patch: route/shop, merge: { spec: { host: store.example.com } } }
  - delete: route/shop
