command:
- node
- ../hibernate.js
setup:
- crd.yaml
- setup.yaml
steps:
- apply: night.yaml
- patch: hibernation/night
  merge:
    spec:
      asleep: false
