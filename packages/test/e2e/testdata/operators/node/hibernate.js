// A Hibernation scales a Deployment to zero, and later back to the size that it had.
import { API, apps, BUG, custom, customInformer, MERGE, tolerate, workQueue } from "./runtime.js";

const SAVED = "bench.example.com/replicas";
const plural = "hibernations";

function scale({ metadata: { name, namespace, resourceVersion } }, replicas, saved) {
  const body = { metadata: { resourceVersion, annotations: { [SAVED]: saved } }, spec: { replicas } };
  return apps.patchNamespacedDeployment({ name, namespace, body }, MERGE);
}

async function sleep(deployment) {
  const alreadySaved = deployment.metadata.annotations?.[SAVED] !== undefined;
  if (alreadySaved && !BUG) return;
  await scale(deployment, 0, String(deployment.spec.replicas));
}

async function wake(deployment) {
  const saved = deployment.metadata.annotations?.[SAVED];
  if (saved !== undefined) await scale(deployment, Number(saved), null);
}

async function reconcile(name, namespace) {
  const self = { ...API, plural, name, namespace };
  const hibernation = await custom.getNamespacedCustomObject(self).catch(tolerate(404));
  if (!hibernation) return;
  const { spec, status, metadata } = hibernation;
  if (status?.observedGeneration === metadata.generation) return;

  const deployment = await apps.readNamespacedDeployment({ name: spec.deployment, namespace });
  await (spec.asleep ? sleep(deployment) : wake(deployment));
  const phase = spec.asleep ? "Asleep" : "Awake";
  const body = { status: { phase, observedGeneration: metadata.generation, since: new Date().toISOString() } };
  await custom.patchNamespacedCustomObjectStatus({ ...self, body }, MERGE);
}

const hibernations = customInformer(plural);
const enqueue = workQueue(reconcile, 10_000);
hibernations.on("add", enqueue);
hibernations.on("update", enqueue);
await hibernations.start();
