// Issues one permanent API key for each ApiClient, and stores it in a Secret together with the client's scopes.
import { createHash, randomBytes } from "node:crypto";
import { apply, BUG, controller, core, ignoreNotFound, ownedBy } from "./lib.js";

const base64 = (text) => Buffer.from(text).toString("base64");

const clients = controller("ApiClient", "apiclients", async (client) => {
  if (!client || client.metadata.deletionTimestamp) return;
  const { name, namespace } = client.metadata;
  const secret = await core.readNamespacedSecret({ name, namespace }).catch(BUG ? () => undefined : ignoreNotFound);
  const key = secret?.data.key ?? base64(randomBytes(24).toString("hex"));
  const scopes = base64(client.spec.scopes.join(" "));
  if (secret?.data.scopes !== scopes) await apply({ apiVersion: "v1", kind: "Secret", metadata: ownedBy(client), data: { key, scopes } });
  await clients.setStatus(client, { keyHash: createHash("sha256").update(Buffer.from(key, "base64")).digest("hex") });
});
