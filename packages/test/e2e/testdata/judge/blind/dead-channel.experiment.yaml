name: The gateway reconnects to a replaced backend
duration: 8s
manifests: [code.yaml, base.yaml, back.yaml, one.yaml]
probes: [{ name: health, grpc: "app:8081", every: 500ms, timeout: 3s, expect: { recovery: 18s } }]
faults:
  - at: 2s
    chaos:
      apiVersion: chaos-mesh.org/v1alpha1
      kind: PodChaos
      metadata: { name: replace }
      spec: { action: pod-kill, mode: one, selector: { labelSelectors: { app: back } } }
expect: { healedWithin: 20s }
