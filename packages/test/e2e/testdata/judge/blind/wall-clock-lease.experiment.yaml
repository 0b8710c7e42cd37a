name: A clock jump makes no second leader
duration: 8s
manifests: [code.yaml, base.yaml, back.yaml, two.yaml]
probes:
  - { name: both workers, phases: before, object: statefulset/app, cel: "has(object.status.readyReplicas) && object.status.readyReplicas == 2" }
  - { name: a leader, phases: before, metric: leading, url: "http://back:8080/metrics", min: 1, timeout: 5s }
  - { name: at most one leader, metric: leading, url: "http://back:8080/metrics", max: 1, every: 500ms, timeout: 5s }
faults: [{ at: 2s, clock-skew: { pods: app=back }, offset: 1h, for: 4s }]
expect: { healedWithin: 15s }
