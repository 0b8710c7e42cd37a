name: A lost response does not repeat an increment
duration: 8s
manifests: [code.yaml, base.yaml, back.yaml, one.yaml]
load:
  clients: [{ name: tally, model: counter, run: [node, /code/client.mjs, counter], in: statefulset/app }]
probes: [{ name: up, phases: before, http: "http://app:8080/read" }]
faults: [{ at: 3s, http-fault: { pods: app=back }, port: 8080, path: /add*, response: true, abort: true, for: 3s }]
expect: { healedWithin: 20s }
