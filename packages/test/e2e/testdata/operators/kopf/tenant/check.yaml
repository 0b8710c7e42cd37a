command: [../env/bin/kopf, run, --standalone, --all-namespaces, handlers.py]
env: {PYTHONPATH: ..}
setup: [setup.yaml]
steps:
- {apply: billing.yaml}
- {apply: search.yaml}
