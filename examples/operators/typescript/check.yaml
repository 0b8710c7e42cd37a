command: [node, dist/operator.js]
setup: [../crd.yaml]
steps:
  - apply: ../database.yaml
  - apply: ../database-larger.yaml
  - delete: ../database.yaml
quiet: 200ms
