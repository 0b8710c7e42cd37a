command:
- ../target/debug/operators
- report
setup:
- crd.yaml
steps:
- apply: sales.yaml
- patch: report/sales
  merge:
    spec:
      paused: true
