title: Experiments
codes:
  slow-pattern:
    example: 'the pattern ^(a+)+$ took over 1 s on the output "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa!". Remove nested repetitions from it.'
    meaning: >-
      The `body` or `output` of a check is a regular expression that backtracks too much. The load stands still while a pattern is matched, so Lenj stops it after a second
      and does not try it again. The run cannot pass. The playground has no such limit.
    remedy: Rewrite the pattern so that each character can match in only one way, as `^a+$` does.
  no-baseline:
    example: After 120.0 s, statefulset shop/db has 1 of 3 pods Ready (CrashLoopBackOff)
    meaning: >-
      The system did not work before the first fault, so none was injected. A workload of the run's manifests or setup did not get its newest revision Ready, a load, client or `before` probe
      did not succeed, or one of them failed in the two seconds before the first fault or step.
    remedy: >-
      Look at the logs in the HTML report. Raise `readyWithin` for a slow start, list expected HTTP statuses in `status`, and let a client mark its conflicts.
      If some pods are never Ready by design, as with a standby, apply their workload before the run and check it with probes.
  fault-not-injected:
    example: 'the fault "kill: pods app=db" at 5.0 s was not injected: no running pod matches app=db'
    meaning: The fault found no target within ten seconds, its `when` condition never held, the lab refused it, or a Schedule was not due within the run.
    remedy: Correct its selector, condition or time.
  fault-missed:
    example: 'the fault "dns-fault pod/web-0" at 5.0 s hit no lookup. Most likely the pod made no such lookup meanwhile. If that is expected, add `allow: no-hits`.'
    meaning: >-
      The fault hit no packet, request, lookup or call, or only the kubelet's probes. Or it was on a node without pods of the load, its signal ended no container, its container was down or had completed,
      it fell between two calls, a part of its selection matched nothing, or a peer may have bypassed it through a node's address. Of several targets, one with hits is enough.
      Hits come from any source, including a service's own background work.
    remedy: "Aim the fault at what the load uses, or let it last longer. If a miss is expected, add `allow: no-hits`."
  fault-ended-early:
    example: 'the fault "pause pod/db-0" at 5.0 s ended early: after 1.0 s, its pod was deleted. If that is expected, add `allow: early-end`.'
    meaning: >-
      Something else ended the fault, its `until` condition held at once or never, a pod came to match its `from` while it lasted, or it missed a planned overlap with another fault or step.
    remedy: "Change the schedule. If an early end is expected, add `allow: early-end`."
  cache-kept:
    example: 'the fault "power-off node-1" at 5.0 s could not lose the unsynced writes of client db, because of the cache of pvc/default/data-db-0 (it is not volatile).'
    meaning: >-
      A store that keeps its page cache would pass without ever calling fsync. Lenj looks at the node's PVCs in the namespaces of a client and its addresses, or at the other volumes if there is no PVC.
      For a client without addresses, it looks at all namespaces.
    remedy: "Let the experiment install the store, or start the lab with `--volatile-volumes`. To test only the failover, add `keepCache: true` to the fault."
  step-ineffective:
    example: 'the step "scale deployment/web" changed nothing: deployment/web already had that many replicas'
    meaning: A step failed, exceeded its `timeout` or changed nothing, or no drain evicted a pod. So the run did not test what the file describes.
    remedy: Correct the step. To require that something succeeds, check it with a probe.
  check-unusable:
    example: "a check saw no pods with app=wbe in the namespace default: `objects.all(pod, pod.status.phase == 'Running')`"
    meaning: >-
      A check never said anything about its service. Its command never started or only exited with 126 or 127, its expression never fitted its object, its selection was always empty,
      its metric never had a sample, its query is invalid, or a NetworkPolicy may have blocked it.
    remedy: Correct the check, as the message says.
  client-failed:
    example: "client db failed: exit code 1"
    meaning: A client exited before its standard input was closed, exited with an error, or printed too much. Its history does not cover the run.
    remedy: Look at its log in the HTML report. Let it catch errors and report them as results.
  history-unchecked:
    example: "client db: no read follows 12 of the acknowledged writes; end the history with a read"
    meaning: A history shows no anomaly, but cannot rule one out. Its writes were not read back, a line is invalid, or the search for an order reached its limit.
    remedy: Read once more when standard input closes. In a register, write each value only once.
  bound-undecided:
    example: the longest outage of the checks of probe home is 3.0 s to 5.0 s, and must be at most 4.0 s; it may have begun or ended between two calls with a result, so make more of those
    meaning: The best case meets the bound and the worst case does not. The message gives both, and says what is unknown.
    remedy: Make calls more often, and let a client keep trying every operation and flush each line. For blind time, use a quieter host or a lower rate. For a command in a pod, use a network probe.
  recovery-unproven:
    example: deployment shop/web was changed during the run, but its pod web-5d9c7-x4dks did not become and stay Ready
    meaning: >-
      Lenj cannot tell whether the state at the end is intended. A new revision never ran, a workload went to no pods, an operator removed pods after its custom resource had changed,
      a Job failed or was hit and did not complete, a target was unhealthy before the run too, a deleted pod still served, or a client or probe had no result after the end, or only conflicts.
    remedy: Say what you expect with a `cel` probe on that object, or raise `healedWithin`.
  run-incomplete:
    example: the run was interrupted at 12.4 s, so bounds and recovery were not judged
    meaning: The run was interrupted or aborted, or it lacks a load, probe or client that the file of `judge --expect` has bounds for.
    remedy: Run the experiment again.
