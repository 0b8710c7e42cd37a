name: Acknowledged records survive a crash
duration: 8s
manifests: [code.yaml, base.yaml, one.yaml]
load:
  clients: [{ name: log, model: set, run: [node, client.mjs, set], forward: { STORE: "app:8080" } }]
probes: [{ name: up, phases: before, http: "http://app:8080/read" }]
faults: [{ at: 3s, kill: { pods: app=app }, for: 1s }]
expect: { healedWithin: 20s }
