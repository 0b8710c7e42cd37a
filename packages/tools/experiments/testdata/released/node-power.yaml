name: A node loses its power
description: >-
  Everything on the node dies at once. After sixteen seconds it counts as gone and its pods leave the Service. With its power back, the same
  pods start again where they were.
manifests: [../deployment.yaml, ../service.yaml]
load:
  requests:
    - service: web
duration: 40s
faults:
  - at: 5s
    powerOff: node-2
    for: 25s
expect:
  failedRequests: 40%
  healedWithin: 90s
