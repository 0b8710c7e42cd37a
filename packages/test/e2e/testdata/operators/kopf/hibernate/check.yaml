command: [../env/bin/kopf, run, --standalone, --all-namespaces, ../hibernate.py]
setup: [crd.yaml, setup.yaml]
steps:
  - apply: staging.yaml
  - { patch: hibernation/staging, merge: { spec: { asleep: false } } }
  - delete: hibernation/staging
