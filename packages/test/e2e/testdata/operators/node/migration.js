// A Migration runs a Job once. If somebody deletes the Job midway, it is not safe to run it again.
import { API, BUG, batch, child, custom, customInformer, informer, tolerate, workQueue } from "./runtime.js";

const plural = "migrations";
const migrations = customInformer(plural);
const jobs = informer("/apis/batch/v1/jobs", () => batch.listJobForAllNamespaces());

async function start(migration) {
  const { image, version } = migration.spec;
  const spec = { restartPolicy: "Never", containers: [{ name: "migrate", image, args: ["up", version] }] };
  const body = { metadata: child(migration), spec: { backoffLimit: 0, template: { spec } } };
  await batch.createNamespacedJob({ namespace: migration.metadata.namespace, body }).catch(tolerate(409));
  return { phase: "Running" };
}

async function progress(name, namespace) {
  let job = jobs.get(name, namespace);
  if (!job && !BUG) job = await batch.readNamespacedJob({ name, namespace }).catch(tolerate(404));
  if (!job) return { phase: "Failed", reason: "JobDeleted" };
  if (job.status?.succeeded) return { phase: "Succeeded" };
  if (job.status?.failed) return { phase: "Failed", reason: "JobFailed" };
  return { phase: "Running" };
}

async function reconcile(name, namespace) {
  const self = { ...API, plural, name, namespace };
  const migration = await custom.getNamespacedCustomObject(self).catch(tolerate(404));
  const phase = migration?.status?.phase;
  if (!migration || phase === "Succeeded" || phase === "Failed") return;
  const status = phase ? await progress(name, namespace) : await start(migration);
  if (status.phase !== phase) await custom.replaceNamespacedCustomObjectStatus({ ...self, body: { ...migration, status } });
}

const enqueue = workQueue(reconcile);
// A Job has the name of its Migration.
jobs.on("change", enqueue);
migrations.on("add", enqueue);
migrations.on("update", enqueue);
await jobs.start();
await migrations.start();
