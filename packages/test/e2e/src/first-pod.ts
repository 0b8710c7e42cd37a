// What "lab is ready" promises: a pod that is created at once is admitted, runs, and reaches a Service by name. Nothing here is retried.
import { eventually } from "@lenj/base/testing";
import { createApiClient, loadKubeconfig, resources } from "@lenj/client";
import type { Lab } from "./lab.js";

/** One request to the API server's Service, with the CA and the token of the pod's ServiceAccount. */
const script = `
const read = (name) => fs.readFileSync("/var/run/secrets/kubernetes.io/serviceaccount/" + name, "utf8");
const end = (code, text) => (fs.writeFileSync("/dev/termination-log", text), process.exit(code));
const options = { ca: read("ca.crt"), headers: { authorization: "Bearer " + read("token") } };
https.get("https://kubernetes.default.svc.cluster.local./api", options, ({ statusCode }) => end(0, "HTTP " + statusCode))
  .on("error", (error) => end(1, error.message));`;

/** Resolves with the pod's report, which is "HTTP 200" if all went well. */
export async function runFirstPod(lab: Lab, name = "first"): Promise<string> {
  const client = await createApiClient(await loadKubeconfig(lab.kubeconfig));
  const metadata = { name, namespace: "default" };
  const containers = [{ name, image: "lenj.local/web:1", command: ["node", "-e", script] }];
  const dnsConfig = { options: [{ name: "attempts", value: "1" }] };
  try {
    await client.create(resources.pods, { metadata, spec: { restartPolicy: "Never", dnsConfig, containers } });
    const readEnd = async () => (await client.get(resources.pods, metadata)).status?.containerStatuses?.[0]?.state?.terminated;
    const { message, reason } = await eventually("the first pod to end", readEnd, 150_000);
    const { items } = await client.list(resources.events, { namespace: "default", fieldSelector: `involvedObject.name=${name}` });
    const setbacks = items.filter((event) => /^Failed(Scheduling|CreatePodSandBox)?$/.test(event.reason ?? ""));
    return [message ?? reason, ...setbacks.map((event) => `${event.reason}: ${event.message}`)].join("; ");
  } finally {
    await client.close();
  }
}
