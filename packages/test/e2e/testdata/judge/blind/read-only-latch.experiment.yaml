name: Writes return after a full disk
duration: 8s
manifests: [code.yaml, base.yaml, one.yaml]
load:
  clients: [{ name: value, model: register, run: [node, client.mjs, register], forward: { STORE: "app:8080" } }]
probes: [{ name: up, phases: before, http: "http://app:8080/read" }]
faults: [{ at: 3s, io-fault: { pods: app=app }, error: full, volume: data, for: 2500ms }]
expect: { healedWithin: 12s }
