name: Slow suggestions do not slow the page
duration: 8s
manifests: [code.yaml, base.yaml, back.yaml, one.yaml]
load:
  requests: [{ service: app, port: 8080, perSecond: 5, timeout: 6s }]
probes: [{ name: up, phases: before, http: "http://app:8080/", body: tea }]
faults:
  - at: 1s
    chaos:
      apiVersion: chaos-mesh.org/v1alpha1
      kind: NetworkChaos
      metadata: { name: slow-link }
      spec:
        action: delay
        mode: all
        selector: { labelSelectors: { app: app } }
        direction: to
        target: { mode: all, selector: { labelSelectors: { app: back } } }
        delay: { latency: 2500ms }
        duration: 6s
expect: { latency: { p90: 2s }, healedWithin: 20s }
