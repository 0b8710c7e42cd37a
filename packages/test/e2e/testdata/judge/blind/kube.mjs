// Access to the ConfigMaps of the pod's namespace, as its service account.
import { readFileSync } from "node:fs";
import https from "node:https";
import { call } from "./lib.mjs";

const secret = (name) => readFileSync(`${process.env.ACCOUNT_DIR ?? "/var/run/secrets/kubernetes.io/serviceaccount"}/${name}`, "utf8");
const server = `https://${process.env.KUBERNETES_SERVICE_HOST}:${process.env.KUBERNETES_SERVICE_PORT}`;
export const maps = `${server}/api/v1/namespaces/${secret("namespace").trim()}/configmaps`;
export const access = {
  ca: secret("ca.crt"),
  headers: { authorization: `Bearer ${secret("token").trim()}`, "content-type": "application/json" },
};

export async function api(method, path, object) {
  const { status, text } = await call(maps + path, 3000, { ...access, transport: https, method, body: object && JSON.stringify(object) });
  if (status >= 300) throw Object.assign(new Error(`API status ${status}`), { status: status === 409 ? 409 : 503 });
  return JSON.parse(text);
}
