command: [node, operator.js]
setup: [setup.yaml]
steps:
- {apply: queue.yaml}
- patch: broker/queue
  merge:
    spec: {replicas: 2}
