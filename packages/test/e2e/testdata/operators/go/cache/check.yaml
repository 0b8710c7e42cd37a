command:
- ../operators
- cache
setup:
- crd.yaml
steps:
- apply: sessions.yaml
- delete: cache/sessions
- apply: sessions.yaml
