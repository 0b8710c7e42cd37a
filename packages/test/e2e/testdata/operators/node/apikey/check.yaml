command: [node, ../apikey.js]
setup: [crd.yaml]
steps:
  - apply: mobile.yaml
  - { patch: apiclient/mobile, merge: { spec: { scopes: [read, write] } } }
  - delete: apiclient/mobile
