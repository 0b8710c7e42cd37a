command: [../target/debug/operators, quota]
setup: [setup.yaml]
steps:
- {apply: batch.yaml}
- patch: reservation/batch
  merge:
    spec: {pods: 3}
