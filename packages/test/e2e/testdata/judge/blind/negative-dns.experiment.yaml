name: Every replica recovers from a DNS outage
duration: 8s
manifests: [code.yaml, base.yaml, back.yaml, two.yaml]
load:
  requests: [{ service: app, port: 8080, perSecond: 10, timeout: 3s }]
probes:
  - { name: both replicas, phases: before, object: statefulset/app, cel: "has(object.status.readyReplicas) && object.status.readyReplicas == 2" }
  - { name: up, phases: before, http: "http://app:8080/" }
faults: [{ at: 500ms, dns-fault: { pods: app=app, pick: one }, answer: nxdomain, names: "back.*", for: 1500ms }]
expect: { recovery: 4s, healedWithin: 12s }
