command: [../target/debug/operators, volume]
setup: [setup.yaml]
steps:
- {apply: scratch.yaml}
- {apply: training.yaml}
