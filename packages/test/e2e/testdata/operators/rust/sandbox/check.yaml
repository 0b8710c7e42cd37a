command:
- ../target/debug/operators
- sandbox
setup:
- crd.yaml
steps:
- apply: plugin.yaml
