command: [../operators, schedule]
setup: [setup.yaml]
steps:
- {apply: sales.yaml}
- {run: kubectl --kubeconfig "$KUBECONFIG" replace --force -f replacement.yaml}
