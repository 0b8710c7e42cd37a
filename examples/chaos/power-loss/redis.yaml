name: Redis loses power
description: >-
  All nodes lose power at once. With `appendfsync always`, Redis keeps every acknowledged write.
  With `appendfsync no`, it loses those that were still in the page cache. Expect FAILED, for the client fast only.
namespace: chaos-power-loss
manifests: [manifests.yaml]
duration: 4s
load:
  stores:
    - { name: safe, kind: redis, address: "safe:6379" }
    - { name: fast, kind: redis, address: "fast:6379" }
faults:
  - { at: 3s, power-off: node/all, for: 1s }
