name: Both sides of a partition accept writes
duration: 4s
manifests: [code.yaml, db.yaml]
setup: [{ scale: statefulset/db, replicas: 2 }]
load:
  clients:
    - { name: db, model: set, run: [node, client.mjs, set], forward: { WRITE: "first:80", ALSO: "second:80" } }
faults: [{ at: 1s, partition: pod/db-1, from: pod/db-0, for: 2s }]
expect: { healedWithin: 15s }
