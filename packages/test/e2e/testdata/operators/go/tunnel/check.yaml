command: [../operators, tunnel]
setup: [setup.yaml]
steps:
- {apply: database.yaml}
- {apply: metrics.yaml}
