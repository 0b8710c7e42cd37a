command:
- node
- ../migration.js
setup:
- crd.yaml
steps:
- apply: add-index.yaml
