name: A route withdrawn during a broken watch goes away
duration: 8s
manifests: [code.yaml, base.yaml, api.yaml, one.yaml]
probes:
  - { name: both routes, phases: before, http: "http://app:8080/routes", body: "routes=legacy,tally;" }
  - { name: one route, phases: after, http: "http://app:8080/routes", body: "routes=tally;" }
steps: [{ at: 2500ms, apply: withdraw.yaml }]
faults:
  - { at: 500ms, broken-watch: serviceaccount/app, mode: stall, for: 7500ms }
  - when: { object: configmap/legacy, cel: "object.metadata.labels.route == 'withdrawn'" }
    broken-watch: serviceaccount/app
    mode: expire
    for: 2s
expect: { healedWithin: 12s }
