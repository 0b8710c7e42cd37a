name: A stalled backend restarts no frontend
duration: 8s
manifests: [code.yaml, base.yaml, back.yaml, watched.yaml]
probes:
  - { name: page, phases: [before, after], http: "http://app:8080/", timeout: 3s }
  - name: no restarts
    objects: pods
    selector: app=app
    cel: "objects.all(p, has(p.status.containerStatuses) && p.status.containerStatuses.all(c, c.restartCount == 0))"
faults: [{ at: 500ms, pause: { pods: app=back }, for: 6500ms }]
expect: { healedWithin: 20s }
