command: [./database-operator]
setup: [../crd.yaml, rbac.yaml]
steps:
  - apply: ../database.yaml
invariants:
  - name: one password
    expression: objects.filter(o, o.kind == "Secret").size() <= 1
quiet: 500ms
