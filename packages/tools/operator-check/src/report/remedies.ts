// The usual remedy for a finding, from its fault and its first symptom. Pure.
import type { FaultKind, Finding, Oracle } from "../result.js";

const resume =
  "A reconcile can stop between any two writes. Decide each write from the object that it changes, and record progress only after the work is done.";
const retry = "Retry the reconcile after every failed request, and make sure that the retry reaches this write again.";

const byFault: Readonly<Record<FaultKind, string>> = {
  none: "This happens without any fault. Fix it first, because it can hide other findings.",
  "crash-before": resume,
  "crash-after": resume,
  "lost-response":
    "A request that failed may still have taken effect. The retry must accept AlreadyExists and NotFound, and finish the remaining writes.",
  conflict: "After a conflict, read the object again and repeat the change. Make sure that the retry reaches this write again.",
  throttle: retry,
  "server-error": retry,
  "stale-restart":
    "After a restart, the cache can be older than what the operator has already acted on. Before a destructive write, read the owner from the API server.",
  "missed-states":
    "An operator does not see every state of an object. Compare the desired state with what exists, and use a finalizer for work that must precede a deletion.",
  "lagging-watch":
    "Each resource has its own cache, which may lack even the operator's own writes. Watch every resource that a reconcile reads, and make writes safe to repeat.",
  "expired-watch": "After 410 Gone, list again, reconcile what changed or disappeared, and watch from the list's resourceVersion.",
  "two-leaders":
    "Leader election does not stop a former leader's requests. Send a resourceVersion with each update, and preconditions with each deletion.",
};

const byOracle: Readonly<Partial<Record<Oracle, string>>> = {
  crash: "Handle the error instead of exiting.",
  "hot-loop": "Write only if something changed, and retry with a backoff.",
  "stuck-finalizer": "Remove the finalizer even if there is nothing left to clean up.",
  "extra-deletion": "Check the owner's UID before a deletion or a new owner reference, and send the object's UID as a precondition.",
  duplicate:
    "Derive the object's name from its owner instead of generating one. If the name must vary, delete surplus objects in every reconcile.",
  orphan: "Set the owner reference in the request that creates the object, or add a finalizer before it.",
  status: "Compute the status from the existing objects in every reconcile.",
};

const keptHistory = "If the difference is only a record of the missed state, such as its old Job, add the finding to a baseline.";

export function remedyOf({ plan, symptoms: [symptom] }: Finding): string {
  if (symptom?.cause === "unevaluable") return "Make the invariant handle this state, which only a fault brings about.";
  // Kubernetes' own finalizer protects an object that is in use, so the mistake is the deletion.
  const isProtected = symptom?.cause === "protected";
  const missesState = /^[\w-]+:\d+-\d+$/.test(plan.id) && /^(end-state|status)$/.test(symptom?.oracle ?? "");
  return [symptom && byOracle[isProtected ? "extra-deletion" : symptom.oracle], byFault[plan.kind], missesState && keptHistory]
    .filter(Boolean)
    .join(" ");
}
