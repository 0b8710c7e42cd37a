name: Requests fail while the API server does
duration: 4s
manifests: [code.yaml, db.yaml, reader-role.yaml]
load:
  requests: [{ service: db, path: /read, perSecond: 10, timeout: 3s }]
faults: [{ at: 1s, api-error: serviceaccount/default, code: 503, for: 1s }]
expect: { failedRequests: 0, healedWithin: 15s }
