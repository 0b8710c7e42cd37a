command: [../target/debug/operators, appconfig]
setup: [crd.yaml, setup.yaml]
steps:
  - apply: api.yaml
  - { patch: appconfig/api, merge: { spec: { settings: { LOG_LEVEL: debug } } } }
