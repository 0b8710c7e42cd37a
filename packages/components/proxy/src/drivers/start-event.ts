// The Event by which `kubectl describe node` shows that the proxy has started.
import { formatMicroTime } from "@lenj/apimachinery";
import type { ApiClient } from "@lenj/client";
import type { eventsv1 } from "@lenj/proto/k8s";

export async function announceStart(client: ApiClient, node: string, nowMs: number): Promise<void> {
  const event: eventsv1.Event = {
    apiVersion: "events.k8s.io/v1",
    kind: "Event",
    metadata: { name: `${node}.${(BigInt(Math.floor(nowMs)) * 1_000_000n).toString(16)}`, namespace: "default" },
    eventTime: formatMicroTime(nowMs),
    reportingController: "kube-proxy",
    reportingInstance: `kube-proxy-${node}`,
    type: "Normal",
    reason: "Starting",
    action: "StartKubeProxy",
    regarding: { apiVersion: "v1", kind: "Node", name: node },
  };
  await client.create({ group: "events.k8s.io", version: "v1", resource: "events" }, event);
}
