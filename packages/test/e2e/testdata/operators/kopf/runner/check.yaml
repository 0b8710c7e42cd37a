command:
- ../env/bin/kopf
- run
- --standalone
- --all-namespaces
- ../runner.py
setup:
- crd.yaml
- setup.yaml
steps:
- apply: linux.yaml
- delete: runner/linux
