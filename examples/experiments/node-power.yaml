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
    power-off: node-2
    for: 25s
probes:
  # Both hold only for the last part of the outage. A cluster that never notices it fails them.
  - name: node-2 counts as gone
    phases: during
    object: node/node-2
    cel: object.status.conditions.exists(c, c.type == "Ready" && c.status == "Unknown")
    expect: { availability: 2% }
  - name: its pods leave the Service
    phases: during
    objects: endpointslices
    selector: kubernetes.io/service-name=web
    cel: objects.exists(slice, slice.endpoints.exists(e, e.nodeName == "node-2" && !e.conditions.ready))
    expect: { availability: 2% }
expect:
  failedRequests: 40%
  healedWithin: 90s
