name: A web rollout under load, without a preStop hook
description: Each old pod stops while it still has requests in flight. Expect FAILED.
namespace: chaos-web-without-hook
manifests: [manifests.yaml]
duration: 3s
load:
  requests: [{ service: web, perSecond: 20, timeout: 10s }]
probes:
  # The load continues until the old pods are gone.
  - { name: two pods, phases: [before, after], objects: pods, selector: app=web, cel: size(objects) == 2 }
steps:
  - { at: 2s, rollout: deployment/web }
expect:
  availability: 100%
