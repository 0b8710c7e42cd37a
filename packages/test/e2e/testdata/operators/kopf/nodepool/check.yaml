command: [../env/bin/kopf, run, --standalone, --all-namespaces, handlers.py]
env: {PYTHONPATH: ..}
setup: [setup.yaml]
steps:
- {apply: batch.yaml}
- patch: pool/batch
  merge:
    spec: {size: 2}
- {delete: pool/batch}
