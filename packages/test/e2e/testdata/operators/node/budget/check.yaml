command: [node, operator.js]
setup: [setup.yaml]
steps:
- {apply: web.yaml}
- patch: guard/web
  merge:
    spec: {minimum: 2}
