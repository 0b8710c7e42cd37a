command:
- node
- ../availability.js
setup:
- crd.yaml
steps:
- apply: web.yaml
- patch: availability/web
  merge:
    spec:
      minAvailable: 2
