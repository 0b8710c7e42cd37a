name: The service starts after a crash on a full disk
duration: 8s
manifests: [code.yaml, base.yaml, one.yaml]
probes: [{ name: up, phases: before, tcp: "app:8080" }]
faults:
  - { at: 500ms, io-fault: { pods: app=app }, error: full, volume: data, methods: write, for: 6s }
  - { at: 3500ms, kill: { pods: app=app }, for: 4s }
expect: { healedWithin: 20s }
