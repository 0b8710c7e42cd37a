command: [../target/debug/operators, firewall]
setup: [setup.yaml]
steps:
- {apply: web.yaml}
- patch: firewall/web
  merge:
    spec: {allow: 10.20.0.0/16}
- {delete: firewall/web}
