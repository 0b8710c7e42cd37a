name: Compare-and-swap is atomic on a slow disk
duration: 8s
manifests: [code.yaml, base.yaml, one.yaml]
load:
  clients: [{ name: value, model: register, run: [node, client.mjs, cas], forward: { STORE: "app:8080" } }]
probes: [{ name: up, phases: before, http: "http://app:8080/read" }]
faults:
  - at: 3s
    chaos:
      apiVersion: chaos-mesh.org/v1alpha1
      kind: IOChaos
      metadata: { name: slow-disk }
      spec: { action: latency, mode: one, selector: { labelSelectors: { app: app } }, volumePath: /data, methods: [WRITE], delay: 400ms, percent: 100, duration: 5s }
expect: { healedWithin: 20s }
