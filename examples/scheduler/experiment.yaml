name: Every pod is bound exactly once
description: >-
  An API server and the store's leader are killed while pods wait for the example scheduler. A kill seldom hits a bind in flight, so
  binds also fail without effect, or take effect and lose their response. For a while, the scheduler's cache is stale.
namespace: example-scheduler
duration: 5s
steps:
  - { at: 1s, apply: job.yaml }
# Each fault follows the progress of the Job, so that it finds pending pods on a fast host and on a slow one.
faults:
  - at: 0s
    api-error: &scheduler serviceaccount/kube-system/example-scheduler
    resources: pods/binding
    percent: 70%
    until: &mostly-done { object: job/work, cel: object.status.succeeded > 20 }
    for: 2m
  - { at: 0s, lost-response: *scheduler, resources: pods/binding, percent: 50%, until: *mostly-done, for: 2m }
  - when: { objects: pods, cel: size(objects) >= 15 }
    within: 2m
    broken-watch: *scheduler
    mode: stall
    resources: pods
    until: { objects: pods, cel: "size(objects.filter(pod, has(pod.spec.nodeName))) > 12" }
    for: 2m
  - when: { objects: pods, cel: "size(objects) >= 15 && objects.exists(pod, has(pod.spec.nodeName))" }
    within: 2m
    kill: apiserver-1
    for: 2s
  - when: { objects: pods, cel: "size(objects) > 20 && objects.exists(pod, !has(pod.spec.nodeName))" }
    within: 2m
    kill: store/leader
probes:
  - name: every pod is bound
    phases: after
    object: job/work
    cel: has(object.status.completionTime)
  # An API server refuses a second bind with 409. A killed one loses its counters, but then counts the retries that the kill causes.
  - name: no pod is bound twice
    phases: after
    metric: apiserver_request_total{subresource="binding", code="409"}
    component: apiserver
    absent: 0
    max: 0
  - name: the API servers count binds
    phases: after
    metric: apiserver_request_total{subresource="binding", code="201"}
    component: apiserver
    min: 1
