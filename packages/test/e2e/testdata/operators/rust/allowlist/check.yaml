command: [../target/debug/operators, allowlist]
setup: [crd.yaml]
steps:
  - apply: office.yaml
  - apply: vendor.yaml
  - { patch: allowedrange/office, merge: { spec: { cidr: 203.0.113.0/24 } } }
  - delete: allowedrange/vendor
