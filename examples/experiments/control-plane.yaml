name: The control plane stumbles
description: >-
  The scheduler is killed, the api-server pauses, the controller-manager restarts and a node is partitioned. No acknowledged write is lost,
  and the Deployment recovers. This file runs on every backend; with `--backend in-process` it needs no lab.
manifests: [../deployment.yaml]
load:
  writes: { clients: 4 }
duration: 10s
faults:
  - { at: 1s, kill: scheduler-1, for: 2s }
  - { at: 3s, pause: apiserver-1, for: 2s }
  - { at: 6s, restart: controller-manager-1 }
  - { at: 7s, partition: node/random, for: 3s, allow: no-hits } # an idle node may be silent for that long
expect:
  writeGap: 15s
  healedWithin: 60s
