command:
- ../operators
- backup
setup:
- crd.yaml
steps:
- apply: nightly.yaml
