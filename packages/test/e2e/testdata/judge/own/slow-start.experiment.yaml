name: A restart takes longer than is allowed
duration: 4s
manifests: [code.yaml, db.yaml]
load:
  requests: [{ service: db, path: /read, perSecond: 10, timeout: 3s }]
faults: [{ at: 1s, kill: pod/db-0 }]
expect: { recovery: 8s, healedWithin: 15s }
