name: One endpoint of three stays Ready and keeps failing
duration: 5s
manifests: [code.yaml, db.yaml]
setup: [{ scale: statefulset/db, replicas: 3 }]
load:
  requests: [{ service: db, path: /read, perSecond: 10, timeout: 3s }]
faults: [{ at: 1s, io-fault: pod/db-2, error: broken, for: 3s }]
expect: { recovery: 4s, healedWithin: 15s }
