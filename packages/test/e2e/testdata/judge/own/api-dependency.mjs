import { once } from "node:events";
import { readFileSync } from "node:fs";
import { get } from "node:https";
import { isBroken, serve } from "./lib.mjs";

const [ca, token, namespace] = ["ca.crt", "token", "namespace"].map((name) =>
  readFileSync(`/var/run/secrets/kubernetes.io/serviceaccount/${name}`, "utf8"),
);
const url = `https://${process.env.KUBERNETES_SERVICE_HOST}/api/v1/namespaces/${namespace}/configmaps/code`;
let hasConfig = false;
async function read() {
  const [response] = await once(get(url, { ca, headers: { authorization: `Bearer ${token}` } }), "response");
  hasConfig = response.resume().statusCode === 200 || (hasConfig && !isBroken);
  if (!hasConfig) throw new Error("no configuration");
}
serve({ read });
