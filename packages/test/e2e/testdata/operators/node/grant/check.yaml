command: [node, ../grant.js]
setup: [crd.yaml, setup.yaml]
steps:
  - apply: oncall.yaml
  - { patch: accessgrant/oncall, merge: { spec: { role: edit } } }
  - delete: accessgrant/oncall
