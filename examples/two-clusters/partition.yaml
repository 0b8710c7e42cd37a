name: the minority's cluster is cut off
description: Writes in the east stop while it cannot reach the west, and resume afterwards. No acknowledged write is lost. Expect PASSED.
namespace: default
duration: 12s
load:
  stores:
    - { kind: etcd, address: "east-1:2379", expect: { recovery: 30s } }
faults:
  - { at: 2s, partition: kind-west, for: 6s }
