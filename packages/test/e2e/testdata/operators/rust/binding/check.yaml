command: [../target/debug/operators, binding]
setup: [crd.yaml]
steps:
  - apply: postgres.yaml
  - apply: orders.yaml
  - apply: pooler.yaml
  - { patch: servicebinding/orders, merge: { spec: { service: pooler } } }
