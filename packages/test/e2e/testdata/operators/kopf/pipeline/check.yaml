command:
- ../env/bin/kopf
- run
- --standalone
- --all-namespaces
- ../pipeline.py
setup:
- crd.yaml
- setup.yaml
steps:
- apply: audit.yaml
