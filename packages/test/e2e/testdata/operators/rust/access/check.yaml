command:
- ../target/debug/operators
- access
setup:
- crd.yaml
steps:
- apply: oncall.yaml
- delete: grant/oncall
