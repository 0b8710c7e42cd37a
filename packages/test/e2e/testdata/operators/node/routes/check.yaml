command: [node, operator.js]
setup: [setup.yaml]
steps:
- {apply: shop.yaml}
- {apply: admin.yaml}
- patch: route/shop
  merge:
    spec: {path: /store}
- {delete: route/admin}
