command: [../target/debug/operators, hibernate]
setup: [setup.yaml]
steps:
- {apply: night.yaml}
- patch: hibernation/night
  merge:
    spec: {asleep: true}
- patch: hibernation/night
  merge:
    spec: {asleep: false}
