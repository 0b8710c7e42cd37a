name: The network splits
description: >-
  First the store's leader is cut off from everybody: the majority goes on without it within seconds, and the api-server has noticed by then
  that its connection leads nowhere. Then a node is cut off: its pods run on, but nobody reaches them, so requests fail until the
  cluster has noticed and the Service leaves them out.
manifests: [../deployment.yaml, ../service.yaml]
load:
  requests:
    - service: web
  writes: { clients: 4 }
duration: 50s
faults:
  - at: 5s
    cut: store/leader
    for: 10s
  - at: 20s
    cut: node-2
    for: 25s
expect:
  failedRequests: 40%
  writeGap: 10s
  healedWithin: 60s
