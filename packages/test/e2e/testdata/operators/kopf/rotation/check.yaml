command: [../env/bin/kopf, run, --standalone, --all-namespaces, handlers.py]
env: {PYTHONPATH: ..}
setup: [setup.yaml]
steps:
- {apply: webhook.yaml}
- patch: rotation/webhook
  merge:
    spec: {revision: 1}
