name: A slow optional backend slows every request
duration: 4s
manifests: [code.yaml, db.yaml]
setup: [{ scale: statefulset/db, replicas: 2 }]
load:
  requests: [{ service: first, path: /read, perSecond: 10, timeout: 3s }]
faults: [{ at: 1s, delay: pod/db-1, from: pod/db-0, latency: 1s, for: 2s }]
expect: { latency: { p90: 1s }, healedWithin: 15s }
