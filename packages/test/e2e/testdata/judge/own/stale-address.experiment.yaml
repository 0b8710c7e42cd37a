name: The address of a replaced pod is never looked up again
duration: 4s
manifests: [code.yaml, db.yaml]
setup: [{ scale: statefulset/db, replicas: 2 }]
load:
  requests: [{ service: first, path: /read, perSecond: 10, timeout: 3s }]
faults: [{ at: 1s, kill: pod/db-1, delete: true }]
expect: { healedWithin: 15s }
