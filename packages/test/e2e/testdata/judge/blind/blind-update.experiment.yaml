name: Stale API reads lose no increment
duration: 8s
manifests: [code.yaml, base.yaml, api.yaml, one.yaml]
load:
  clients: [{ name: tally, model: counter, run: [node, client.mjs, counter], forward: { STORE: "app:8080" }, expect: { staleReads: true } }]
probes: [{ name: up, phases: before, http: "http://app:8080/read" }]
faults: [{ at: 3s, stale-read: serviceaccount/app, resources: configmaps, for: 3500ms }]
expect: { healedWithin: 20s }
