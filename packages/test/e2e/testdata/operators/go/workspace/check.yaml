command:
- ../operators
- workspace
setup:
- crd.yaml
steps:
- apply: ada.yaml
