command:
- ../env/bin/kopf
- run
- --standalone
- --all-namespaces
- ../website.py
setup:
- crd.yaml
steps:
- apply: docs.yaml
