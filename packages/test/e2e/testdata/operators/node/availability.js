// An Availability keeps a PodDisruptionBudget for an application and records an Event when it changes.
import { BUG, child, core, customInformer, MERGE, policy, tolerate, workQueue } from "./runtime.js";

const targets = customInformer("availabilities");

function announce({ apiVersion, kind, metadata: { name, namespace, uid } }, reason, message) {
  const body = {
    metadata: { generateName: `${name}.` },
    involvedObject: { apiVersion, kind, name, namespace, uid },
    source: { component: "availability-operator" },
    type: "Normal",
    reason,
    message,
  };
  // Events are informative, so the reconcile does not wait for them.
  const sent = core.createNamespacedEvent({ namespace, body });
  if (!BUG) sent.catch((error) => console.error(`event ${reason} is lost: ${error.message}`));
}

async function reconcile(name, namespace) {
  const target = targets.get(name, namespace);
  if (!target) return;
  const { app, minAvailable } = target.spec;
  const spec = { minAvailable, selector: { matchLabels: { app } } };
  const budget = await policy.readNamespacedPodDisruptionBudget({ name, namespace }).catch(tolerate(404));
  if (!budget) {
    await policy.createNamespacedPodDisruptionBudget({ namespace, body: { metadata: child(target), spec } });
    announce(target, "Created", `${minAvailable} pods of ${app} must stay available`);
  } else if (budget.spec.minAvailable !== minAvailable || budget.spec.selector.matchLabels.app !== app) {
    await policy.patchNamespacedPodDisruptionBudget({ name, namespace, body: { spec } }, MERGE);
    announce(target, "Updated", `${minAvailable} pods of ${app} must stay available`);
  }
}

const enqueue = workQueue(reconcile);
targets.on("add", enqueue);
targets.on("update", enqueue);
await targets.start();

setInterval(() => targets.list().forEach((target) => enqueue(target)), 2 * 60_000);
