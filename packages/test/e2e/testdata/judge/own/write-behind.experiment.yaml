name: A crash loses buffered writes
duration: 4s
manifests: [code.yaml, db.yaml]
load:
  clients:
    - { name: db, model: set, run: [node, client.mjs, set], forward: { WRITE: "first:80" } }
faults: [{ at: 1s, kill: pod/db-0 }]
expect: { healedWithin: 15s }
