name: A replica that has lost its primary serves old values
duration: 4s
manifests: [code.yaml, db.yaml]
setup: [{ scale: statefulset/db, replicas: 2 }]
load:
  clients:
    - { name: db, model: register, run: [node, client.mjs, register], forward: { WRITE: "first:80", READ: "second:80" } }
probes: [{ name: up, phases: before, http: "http://second/read" }]
faults: [{ at: 2s, partition: pod/db-1, from: pod/db-0, for: 4s }]
expect: { healedWithin: 60s }
