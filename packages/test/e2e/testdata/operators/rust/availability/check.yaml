command: [../target/debug/operators, availability]
setup: [crd.yaml, setup.yaml]
steps:
  - apply: checkout.yaml
  - { patch: servicelevel/checkout, merge: { spec: { min: 3, max: 6 } } }
  - delete: servicelevel/checkout
