// The read-only endpoints of a virtual node's kubelet. They use no timer and no randomness.
import { queryBoolean } from "@lenj/apimachinery";
import type { RawResponse } from "@lenj/client/raw/transport";
import type { FakeUsage } from "@lenj/fake-nodes/parts";
import { formatMetrics, type Kubelet, resourceMetrics, summary } from "@lenj/kubelet";
import { chooseLogContainer, parseLogOptions } from "@lenj/kubelet/containers";
import { inputOf } from "@lenj/shell/process";
import type { VirtualRuntime } from "./runtime.js";

interface Node {
  readonly kubelet: Kubelet;
  readonly runtime: VirtualRuntime;
  usage(): FakeUsage;
}

const text = (status: number, body: string, type = "text/plain"): RawResponse => ({
  status,
  headers: { "content-type": type },
  body: inputOf(body),
});
const json = (value: unknown): RawResponse => text(200, JSON.stringify(value), "application/json");

export function respond(node: Node, path: string, signal: AbortSignal): RawResponse {
  const url = new URL(path, "http://kubelet");
  const route = url.pathname.replace(/\/$/, "");
  if (route.startsWith("/containerLogs/")) return containerLogs(node, url, signal);
  if (route === "/healthz") return text(200, "ok");
  if (route === "/pods") return json({ kind: "PodList", apiVersion: "v1", metadata: {}, items: node.kubelet.pods() });
  const usage = node.usage();
  if (route === "/stats/summary") return json(summary(usage.node, usage.pods));
  if (route === "/metrics/resource") return text(200, formatMetrics(resourceMetrics(usage.node, usage.pods, false)));
  return text(404, "404 page not found\n");
}

function containerLogs({ kubelet, runtime }: Node, { pathname, searchParams: query }: URL, signal: AbortSignal): RawResponse {
  const [, , namespace, name, container = ""] = pathname.split("/");
  const pod = kubelet.pods().findLast(({ metadata }) => metadata?.namespace === namespace && metadata?.name === name);
  if (pod === undefined) return text(404, `pod ${JSON.stringify(name)} does not exist\n`);
  const options = parseLogOptions(query, runtime.ports.clock.wallMs());
  if ("problem" in options) return text(400, options.problem);
  const chosen = chooseLogContainer(pod, container, queryBoolean(query, "previous") ?? false);
  if ("problem" in chosen) return text(400, chosen.problem);
  const log = runtime.find(chosen.containerID.replace(/^.*:\/\//, ""))?.workload.log;
  if (log === undefined) return text(200, `unable to retrieve container logs for ${chosen.containerID}`);
  return { ...text(200, ""), body: log.read(options, signal) };
}
