command: [../operators, tenant]
setup: [crd.yaml]
steps:
  - apply: blue.yaml
  - { patch: tenant/blue, merge: { spec: { pods: 20 } } }
  - apply: green.yaml
