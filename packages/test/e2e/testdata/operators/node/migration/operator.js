// Runs one Job for each version of a Schema, in order.
import { setTimeout as sleep } from "node:timers/promises";
import { PatchStrategy } from "@kubernetes/client-node";
import { api, bug, child, control, ignoreMissing } from "../helpers.js";

const merge = ({ apiVersion, kind, metadata: { name, namespace } }, fields) =>
  api.patch(
    { apiVersion, kind, metadata: { name, namespace }, ...fields },
    undefined,
    undefined,
    undefined,
    undefined,
    PatchStrategy.MergePatch,
  );

function jobFor(schema, version) {
  const containers = [{ name: "migrate", image: "migrate:1", args: [`${version}.sql`] }];
  const job = child(schema, "batch/v1", "Job", { spec: { template: { spec: { restartPolicy: "Never", containers } } } });
  job.metadata.name += `-v${version}`;
  return job;
}

async function sync(schema) {
  let version = schema.status?.version ?? 0;
  while (version < schema.spec.version) {
    version = bug ? schema.spec.version : version + 1;
    const job = jobFor(schema, version);
    if (!(await api.read(job).catch(ignoreMissing))) await api.create(job);
    while (!(await api.read(job)).status?.succeeded) await sleep(3000);
    await merge(schema, { status: { version } });
  }
}

await control("Schema", async (schemas) => {
  for (const schema of schemas) await sync(schema);
});
