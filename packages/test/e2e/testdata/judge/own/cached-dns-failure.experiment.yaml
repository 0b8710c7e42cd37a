name: A failed lookup is cached forever
duration: 4s
manifests: [code.yaml, db.yaml]
load:
  requests: [{ service: db, path: /read, perSecond: 10, timeout: 3s }]
faults: [{ at: 1s, dns-fault: pod/db-0, for: 1s }]
expect: { recovery: 4s, healedWithin: 15s }
