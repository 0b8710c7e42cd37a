command: [../operators, catalog]
setup: [setup.yaml]
steps:
- {apply: search.yaml}
- patch: backend/search
  merge:
    spec: {address: 'search:8080'}
- {delete: backend/search}
