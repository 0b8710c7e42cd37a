name: Writes to a full disk are acknowledged
duration: 4s
manifests: [code.yaml, db.yaml]
load:
  clients:
    - { name: db, model: set, run: [node, client.mjs, set], forward: { WRITE: "first:80" } }
probes: [{ name: up, phases: before, http: "http://first/read" }]
faults: [{ at: 2s, io-fault: pod/db-0, error: full, for: 4s }]
expect: { healedWithin: 60s }
