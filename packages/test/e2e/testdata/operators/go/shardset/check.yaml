command: [../operators, shardset]
setup: [crd.yaml]
steps:
  - apply: store.yaml
  - { patch: shardset/store, merge: { spec: { shards: 3 } } }
  - { patch: shardset/store, merge: { spec: { shards: 1 } } }
