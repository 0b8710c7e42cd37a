command: [../operators, proxy]
setup: [setup.yaml]
steps:
- {apply: edge.yaml}
- patch: forwarder/edge
  merge:
    spec: {upstream: 'green:80'}
