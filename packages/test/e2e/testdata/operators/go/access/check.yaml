command: [../operators, access]
setup: [setup.yaml]
steps:
- {apply: auditors.yaml}
- patch: grant/auditors
  merge:
    spec:
      namespaces: [search, shop]
- {delete: grant/auditors}
