// The read-only endpoints of a fake node that metrics-server, Prometheus and the api-server scrape.
import type { ServerResponse } from "node:http";
import { emulatedVersion } from "@lenj/base";
import { containerMetrics, formatMetrics, KubeletMetrics, resourceMetrics, sendJSON } from "@lenj/kubelet";
import { Registry } from "prom-client";
import type { FakeNode } from "../fake-node.js";

type Document = (node: FakeNode, response: ServerResponse) => Promise<void> | void;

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

function metrics(format: (node: FakeNode) => Promise<string> | string): Document {
  return async (node, response) => {
    const text = await format(node);
    response.writeHead(200, { "content-type": Registry.PROMETHEUS_CONTENT_TYPE, "content-length": Buffer.byteLength(text) }).end(text);
  };
}

/** Only the gauges of the current state: a fake node measures no operations. */
async function kubeletGauges(node: FakeNode): Promise<string> {
  const registry = new Registry();
  const kubeletMetrics = new KubeletMetrics(registry);
  registry.clear();
  kubeletMetrics.show({
    nodeName: node.name,
    version: emulatedVersion(),
    pods: () => node.runtime.all(),
    desiredPods: () => node.kubelet?.workers.all().length ?? 0,
    lastListSeconds: () => node.ports.clock.wallMs() / 1000,
  });
  return registry.metrics();
}
