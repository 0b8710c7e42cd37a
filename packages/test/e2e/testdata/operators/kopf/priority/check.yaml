command: [../env/bin/kopf, run, --standalone, --all-namespaces, handlers.py]
env: {PYTHONPATH: ..}
setup: [setup.yaml]
steps:
- {apply: gold.yaml}
- patch: tier/gold
  merge:
    spec: {value: 2000}
- {delete: tier/gold}
