command: [../target/debug/operators, autoscale]
setup: [setup.yaml]
steps:
- {apply: web.yaml}
- {apply: large.yaml}
- patch: scaler/web
  merge:
    spec: {profile: large}
