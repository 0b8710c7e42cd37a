command: [../env/bin/kopf, run, --standalone, --all-namespaces, ../dbuser.py]
setup: [crd.yaml]
steps:
  - apply: billing.yaml
  - { patch: databaseuser/billing, merge: { spec: { version: 2 } } }
  - { patch: databaseuser/billing, merge: { spec: { version: 3 } } }
