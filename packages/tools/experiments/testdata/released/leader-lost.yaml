name: The store loses its leader
description: >-
  One replica of the store leads; what is written goes through it. It is killed, and later frozen for a while. The others elect a new leader
  within a second or two: writes wait for so long, none is lost, and running pods notice nothing.
manifests: [../deployment.yaml, ../service.yaml]
load:
  requests:
    - service: web
  writes: { clients: 4 }
duration: 20s
faults:
  - at: 3s
    kill: store/leader
  - at: 10s
    pause: store/leader
    for: 6s
expect:
  failedRequests: 0
  writeGap: 8s
  healedWithin: 30s
