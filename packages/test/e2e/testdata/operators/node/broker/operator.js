// Runs a StatefulSet with a generated cluster cookie for each Broker.
import { randomBytes } from "node:crypto";
import { api, apply, bug, child, control, ignoreMissing } from "../helpers.js";

async function sync(broker) {
  const { name } = broker.metadata;
  const secret = child(broker, "v1", "Secret", { stringData: { COOKIE: randomBytes(16).toString("hex") } });
  if (!(await api.read(secret).catch(ignoreMissing))) await api.create(secret);
  const labels = { app: name };
  const containers = [{ name: "broker", image: "broker:1", envFrom: [{ secretRef: { name } }] }];
  const spec = {
    serviceName: name,
    replicas: broker.spec.replicas,
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: { containers } },
  };
  try {
    await apply(child(broker, "apps/v1", "StatefulSet", { spec }));
  } catch (error) {
    // Leave no partial installation behind.
    if (bug) await api.delete(secret).catch(ignoreMissing);
    throw error;
  }
}

await control("Broker", async (brokers) => {
  for (const broker of brokers) await sync(broker);
});
