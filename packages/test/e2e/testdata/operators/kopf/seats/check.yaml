command:
- ../env/bin/kopf
- run
- --standalone
- --all-namespaces
- ../seats.py
setup:
- crd.yaml
- setup.yaml
steps:
- apply: ada.yaml
- apply: bob.yaml
- delete: seat/ada
