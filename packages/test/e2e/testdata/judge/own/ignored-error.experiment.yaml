name: Writes to a full disk are acknowledged
duration: 4s
manifests: [code.yaml, db.yaml]
load:
  clients:
    - { name: db, model: set, run: [node, client.mjs, set], forward: { WRITE: "first:80" } }
faults: [{ at: 1s, io-fault: pod/db-0, error: full, for: 1s }]
expect: { healedWithin: 15s }
