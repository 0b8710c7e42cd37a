command: [env/bin/kopf, run, --standalone, --quiet, --all-namespaces, database_operator.py]
setup: [../crd.yaml]
steps:
  - apply: ../database.yaml
