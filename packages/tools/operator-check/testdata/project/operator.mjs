// An operator that talks to its application. It sets no owner references and never removes its finalizer, which a lab must clean up.
import { readFileSync } from "node:fs";
import { request } from "node:https";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { serveWebhooks } from "./webhooks.mjs";

const { clusters: [{ cluster }], users: [{ user }] } = JSON.parse(readFileSync(process.env.KUBECONFIG, "utf8"));
const call = (method, path, body) =>
  new Promise((resolve) => {
    const headers = { authorization: `Bearer ${user.token}`, "content-type": `application/${method === "PATCH" ? "merge-patch+" : ""}json` };
    request(cluster.server + path, { method, headers, ca: atob(cluster["certificate-authority-data"]) }, resolve).end(JSON.stringify(body));
  });

serveWebhooks(process.env, "lenj.local/web:1");
const api = "/apis/check.example.com/v1";
for await (const line of createInterface(await call("GET", `${api}/sites?watch=true`))) {
  const { metadata: { name, namespace }, spec, status } = JSON.parse(line).object;
  if (status) continue;
  const metadata = { name, labels: { site: name } };
  await call("POST", `/api/v1/namespaces/${namespace}/services`, { metadata, spec: { selector: metadata.labels, ports: [{ port: 8080 }] } });
  await call("POST", `/api/v1/namespaces/${namespace}/pods`, { metadata, spec: { containers: [{ name, image: spec.image }] } });
  for (let attempt = 0; attempt < 1_000; attempt++) {
    const url = `http://${name}.${namespace}.svc.cluster.local.:8080/`;
    const page = await fetch(url, { signal: AbortSignal.timeout(2_000) }).then((response) => response.text(), () => sleep(200));
    if (page === undefined) continue;
    const patch = { metadata: { finalizers: ["check.example.com/site"] }, status: { serves: /version \d/.exec(page)[0] } };
    await call("PATCH", `${api}/namespaces/${namespace}/sites/${name}`, patch);
    break;
  }
}
