name: The store stays read-only after a full disk
duration: 4s
manifests: [code.yaml, db.yaml]
load:
  clients:
    - { name: db, model: set, run: [node, client.mjs, set], forward: { WRITE: "first:80" }, expect: { recovery: 4s } }
faults: [{ at: 1s, io-fault: pod/db-0, error: full, for: 1s }]
expect: { healedWithin: 15s }
