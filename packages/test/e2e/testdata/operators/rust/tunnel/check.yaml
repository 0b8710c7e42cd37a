command:
- ../target/debug/operators
- tunnel
setup:
- crd.yaml
steps:
- apply: office.yaml
