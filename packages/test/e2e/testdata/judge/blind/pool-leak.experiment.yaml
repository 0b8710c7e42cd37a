name: The pool survives random backend trouble
duration: 8s
manifests: [code.yaml, base.yaml, back.yaml, one.yaml]
load:
  requests: [{ service: app, port: 8080, perSecond: 8 }]
probes:
  - { name: query, phases: [before, after], run: [node, /code/fetch.mjs, "http://app:8080/"], in: deployment/back, output: '"rows":3' }
random:
  from: 1s
  every: 2s
  until: 6s
  choose:
    - { http-fault: { pods: app=back }, port: 8080, path: /rows, abort: true, for: 1500ms }
    - { loss: { pods: app=back }, percent: 100%, for: 1500ms }
    - { pause: { pods: app=back }, for: 1500ms }
expect: { healedWithin: 15s }
