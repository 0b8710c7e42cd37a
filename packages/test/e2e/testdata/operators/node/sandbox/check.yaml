command: [node, ../sandbox.js]
setup: [crd.yaml, setup.yaml]
steps:
  - apply: alice.yaml
  - delete: sandbox/scratch
  - apply: bob.yaml
