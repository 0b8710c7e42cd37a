command:
- ../env/bin/kopf
- run
- --standalone
- --all-namespaces
- ../hosts.py
setup:
- crd.yaml
- setup.yaml
steps:
- apply: printer.yaml
- delete: hostrecord/printer
