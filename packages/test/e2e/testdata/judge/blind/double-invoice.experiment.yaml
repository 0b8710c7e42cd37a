name: One order makes one invoice
duration: 8s
manifests: [code.yaml, base.yaml, api.yaml, one.yaml]
probes:
  - { name: up, phases: before, http: "http://app:8080/check" }
  - { name: never two, objects: configmaps, selector: invoice=a17, cel: "size(objects) <= 1" }
  - { name: billed, phases: after, objects: configmaps, selector: invoice=a17, cel: "size(objects) == 1" }
steps: [{ at: 2s, run: [node, /code/fetch.mjs, "http://127.0.0.1:8080/order?id=a17"], in: statefulset/app }]
faults: [{ at: 500ms, lost-response: serviceaccount/app, verbs: create, resources: configmaps, for: 6500ms }]
expect: { healedWithin: 12s }
