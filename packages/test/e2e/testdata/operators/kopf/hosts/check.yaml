command: [../env/bin/kopf, run, --standalone, --all-namespaces, ../hosts.py]
setup: [crd.yaml]
steps:
  - apply: printer.yaml
  - apply: wiki.yaml
  - { patch: hostrecord/printer, merge: { spec: { address: 192.0.2.11 } } }
  - delete: hostrecord/wiki
