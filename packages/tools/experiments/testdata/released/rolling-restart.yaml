name: Every process of the control plane is restarted
description: >-
  As in an upgrade, one after the other and in order. Pods go on, the Service answers every request, and no write is lost.
manifests: [../deployment.yaml, ../service.yaml]
load:
  requests:
    - service: web
  writes: { clients: 4 }
duration: 60s
faults:
  - { at: 5s, restart: store-1 }
  - { at: 13s, restart: store-2 }
  - { at: 21s, restart: store-3 }
  - { at: 29s, restart: apiserver-1 }
  - { at: 39s, restart: controller-manager-1 }
  - { at: 47s, restart: scheduler-1 }
expect:
  failedRequests: 0
  writeGap: 15s
  healedWithin: 60s
