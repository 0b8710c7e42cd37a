command: [../operators, migration]
setup: [crd.yaml]
pods:
  - { exitAfter: 20s, exitCode: 0 }
steps:
  - apply: add-email.yaml
  - apply: index-email.yaml
  - delete: migration/add-email
