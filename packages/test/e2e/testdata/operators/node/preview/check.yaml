command: [node, ../preview.js]
setup: [crd.yaml, setup.yaml]
steps:
  - apply: pr-42.yaml
  - { patch: preview/pr-42, merge: { spec: { image: "nginx:1.28" } } }
  - delete: preview/pr-42
