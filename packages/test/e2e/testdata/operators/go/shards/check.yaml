command: [../operators, shards]
setup: [setup.yaml]
steps:
- {apply: orders.yaml}
- patch: store/orders
  merge:
    spec: {shards: 3}
- patch: store/orders
  merge:
    spec: {shards: 2}
