command: [node, operator.js]
setup: [setup.yaml]
steps:
- {apply: shop.yaml}
- patch: schema/shop
  merge:
    spec: {version: 2}
- patch: schema/shop
  merge:
    spec: {version: 3}
