name: A retry after a lost response writes twice
duration: 4s
manifests: [code.yaml, db.yaml]
setup: [{ scale: statefulset/db, replicas: 2 }]
load:
  clients:
    - { name: db, model: counter, run: [node, client.mjs, counter], forward: { WRITE: "first:80" } }
probes: [{ name: up, phases: before, http: "http://first/read" }]
faults: [{ at: 2s, http-fault: pod/db-1, port: 8080, path: /add/*, response: true, abort: true, for: 4s }]
expect: { healedWithin: 60s }
