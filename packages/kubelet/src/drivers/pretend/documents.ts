// The read-only endpoints of a fake node that metrics-server, Prometheus and the api-server scrape.
import type { ServerResponse } from "node:http";
import { Registry } from "prom-client";
import { containerMetrics } from "../../core/usage/container-metrics.js";
import { formatMetrics } from "../../core/usage/exposition.js";
import { resourceMetrics } from "../../core/usage/resource-metrics.js";
import type { PretendNode } from "../../pretend/pretend-node.js";
import { kubeletVersion } from "../../version.js";
import { KubeletMetrics } from "../metrics/kubelet-metrics.js";
import { sendJSON } from "../server/answers.js";

type Document = (node: PretendNode, response: ServerResponse) => Promise<void> | void;

/** By path. */
export const documents: ReadonlyMap<string, Document> = new Map<string, Document>([
  [
    "/pods",
    ({ kubelet }, response) => sendJSON(response, { kind: "PodList", apiVersion: "v1", metadata: {}, items: kubelet?.pods() ?? [] }),
  ],
  ["/stats/summary", (node, response) => sendJSON(response, node.usageDocument())],
  ["/metrics", metrics(kubeletGauges)],
  ["/metrics/probes", metrics(({ kubelet }) => formatMetrics(kubelet?.probes.counts.metrics() ?? []))],
  [
    "/metrics/resource",
    metrics((fake) => {
      const { node, pods } = fake.usage();
      return formatMetrics(resourceMetrics(node, pods, false));
    }),
  ],
  [
    "/metrics/cadvisor",
    metrics((fake) => {
      const { node, pods } = fake.usage();
      return formatMetrics(containerMetrics(node, pods, node.cpu.atMs));
    }),
  ],
]);

function metrics(format: (node: PretendNode) => Promise<string> | string): Document {
  return async (node, response) => {
    const text = await format(node);
    response.writeHead(200, { "content-type": Registry.PROMETHEUS_CONTENT_TYPE, "content-length": Buffer.byteLength(text) }).end(text);
  };
}

/** Only the gauges of the current state: a fake node measures no operations. */
async function kubeletGauges(node: PretendNode): Promise<string> {
  const registry = new Registry();
  const kubeletMetrics = new KubeletMetrics(registry);
  registry.clear();
  kubeletMetrics.show({
    nodeName: node.name,
    version: kubeletVersion,
    pods: () => node.runtime.all(),
    desiredPods: () => node.kubelet?.workers.all().length ?? 0,
    lastListSeconds: () => node.ports.clock.wallMs() / 1000,
  });
  return registry.metrics();
}
