name: A dropped keep-alive connection is never opened again
duration: 4s
manifests: [code.yaml, db.yaml]
setup: [{ scale: statefulset/db, replicas: 2 }]
load:
  requests: [{ service: first, path: /read, perSecond: 10, timeout: 3s }]
faults: [{ at: 1s, http-fault: pod/db-0, port: 80, abort: true, for: 1s }]
expect: { recovery: 4s, healedWithin: 15s }
