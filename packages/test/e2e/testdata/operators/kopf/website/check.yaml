command: [../env/bin/kopf, run, --standalone, --all-namespaces, ../website.py]
setup: [crd.yaml]
steps:
  - apply: docs.yaml
  - { patch: website/docs, merge: { spec: { page: Welcome, replicas: 2 } } }
  - delete: website/docs
