name: Last write wins by a clock that steps back
duration: 4s
manifests: [code.yaml, db.yaml]
load:
  clients:
    - { name: db, model: register, run: [node, client.mjs, register], forward: { WRITE: "first:80" } }
faults: [{ at: 1s, clock-skew: pod/db-0, offset: -1m, for: 2s }]
expect: { healedWithin: 15s }
