title: Operator checks
codes:
  crash:
    example: The operator exited (exit code 2)
    meaning: The operator exited by itself during a run.
    remedy: Handle the error instead of exiting. The finding's story has the last lines of the operator's log.
  hot-loop:
    example: Deployment/default/shop keeps changing
    meaning: The operator repeats a request without pause, or an object never stops changing.
    remedy: Write only if something changed, and retry with a backoff.
  invariant:
    example: The invariant "one primary" is violated after Pod/default/db-1 was modified
    meaning: A CEL invariant of the check file was false after a write, or could not be evaluated on a state that only a fault brings about.
    remedy: Order the operator's writes so that the invariant holds after each of them. If the expression gave an error, make it handle that state, for example with `has()`.
  stuck-finalizer:
    example: Database/default/shop is still terminating, held by the finalizer example.com/cleanup
    meaning: An object stays terminating, although it does not in the reference runs, or although the last step has ended.
    remedy: >-
      Remove the finalizer even if there is nothing left to clean up. If the finalizer is one of Kubernetes, such as `kubernetes.io/pvc-protection`, the object is
      still in use, and the mistake is its deletion.
  extra-deletion:
    example: StatefulSet/default/shop was deleted twice, but once without the fault
    meaning: >-
      An object is deleted more often than in the reference runs, even if it is created again. Pods that a workload replaces count only as restart requests, which are
      new timestamps in its pod template.
    remedy: Check the owner's UID before a deletion or a new owner reference, and send the object's UID as a precondition.
  duplicate:
    example: Secret/default/shop-* exists twice, but once without the fault
    meaning: More objects with a generated name exist than in the reference runs. A Job that has finished and is gone still counts.
    remedy: Derive the object's name from its owner instead of generating one. If the name must vary, delete surplus objects in every reconcile.
  orphan:
    example: ConfigMap/default/shop is left behind without an owner
    meaning: An object that the reference runs do not have remains without an owner, so the garbage collector never deletes it.
    remedy: Set the owner reference in the request that creates the object, or add a finalizer before it.
  end-state:
    example: Deployment/default/shop ends in a different state than without the fault
    meaning: >-
      An object is missing or additional, or a field differs from the reference runs. Unless a step was missed, this includes an object that was not replaced as in
      the reference runs, such as a pod that the operator deletes to restart it. A Job that has finished and is gone still counts.
    remedy: >-
      Compare the desired state with what exists in every reconcile. List a field under `ignore` if it records history on purpose, as a count of retries does, or is a random
      choice that rarely has another result. If several outcomes are right, also state the rule as an invariant. If the operator keeps something of each state that it sees,
      such as a Job for each version, a missed step gives this finding; add it to a baseline if that does no harm.
  status:
    example: Database/default/shop reports a different status than without the fault
    meaning: Only a status differs from the reference runs, or an object reports `Ready` while its Deployment or StatefulSet has no ready pod.
    remedy: Compute the status from the existing objects in every reconcile.
  step-failed:
    example: "Step 2 (run ./check.sh) failed: exit code 1"
    meaning: A step of the check file fails after a fault, or the condition of a `wait` step never holds.
    remedy: Run the finding's replay command with more logging in the operator, and find the work that it does not resume after the fault.
  operator-in-real-time:
    example: The operator's clock ran in real time, because it uses a timerfd or a POSIX timer.
    meaning: >-
      Lenj can skip time only on Linux x86-64 with ptrace, without `--lab`, and if `command` starts the operator itself, which `docker run` does not. In real time,
      a step is done after `quiet`, and the confirmation of a finding waits for all of `recovery`.
    remedy: >-
      Set `quiet` above the operator's longest delay without faults. If ptrace was refused, as on Ubuntu, allow user namespaces or run `sysctl kernel.yama.ptrace_scope=0`.
