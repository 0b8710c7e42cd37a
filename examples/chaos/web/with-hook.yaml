name: A web rollout under load, with a preStop hook
description: Each old pod keeps serving until the Service has dropped it and its requests are complete. Expect PASSED.
namespace: chaos-web-with-hook
manifests: [manifests.yaml]
setup:
  - name: add the hook
    run: |
      kubectl -n $LENJ_NAMESPACE patch deployment/web --patch '
        spec: { template: { spec: { containers: [{ name: web, lifecycle: { preStop: { sleep: { seconds: 8 } } } }] } } }' &&
      kubectl -n $LENJ_NAMESPACE rollout status deployment/web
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
