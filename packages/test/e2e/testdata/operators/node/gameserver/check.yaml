command:
- node
- ../gameserver.js
setup:
- crd.yaml
steps:
- apply: arena.yaml
- apply: castle.yaml
