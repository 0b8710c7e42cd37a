name: A replica that is cut off serves no old value
duration: 8s
manifests: [code.yaml, base.yaml, back.yaml, one.yaml]
load:
  clients: [{ name: value, model: register, run: [node, client.mjs, register], forward: { STORE: "back:8080", REPLICA: "app:8080" } }]
probes: [{ name: up, phases: before, http: "http://app:8080/read" }]
faults: [{ at: 3s, partition: { pods: app=back }, from: { pods: app=app }, oneWay: true, for: 3s }]
expect: { healedWithin: 20s }
