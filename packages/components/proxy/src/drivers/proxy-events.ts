// The Events that kube-proxy records.
import { formatMicroTime } from "@lenj/apimachinery";
import type { ApiClient } from "@lenj/client";
import type { eventsv1 } from "@lenj/proto/k8s";
import type { ServiceHealth } from "../core/health-checks.js";

type Occurrence = Pick<eventsv1.Event, "type" | "reason" | "action" | "regarding" | "note">;

/** By it, `kubectl describe node` shows that the proxy has started. */
export const startOf = (node: string): Occurrence => ({
  type: "Normal",
  reason: "Starting",
  action: "StartKubeProxy",
  regarding: { apiVersion: "v1", kind: "Node", name: node },
});

export function healthPortFailureOf(node: string, { namespace, name, port }: ServiceHealth, error: NodeJS.ErrnoException): Occurrence {
  const cause = error.code === "EADDRINUSE" ? "bind: address already in use" : error.message;
  return {
    type: "Warning",
    reason: "FailedToStartServiceHealthcheck",
    action: "Listen",
    regarding: { apiVersion: "v1", kind: "Service", namespace, name },
    note: `node ${node} failed to start healthcheck "${namespace}/${name}" on port ${port}: listen tcp4 0.0.0.0:${port}: ${cause}`,
  };
}

export async function recordEvent(client: ApiClient, node: string, nowMs: number, occurrence: Occurrence): Promise<void> {
  const { name, namespace = "default" } = occurrence.regarding ?? {};
  const event: eventsv1.Event = {
    apiVersion: "events.k8s.io/v1",
    kind: "Event",
    metadata: { name: `${name}.${(BigInt(Math.floor(nowMs)) * 1_000_000n).toString(16)}`, namespace },
    eventTime: formatMicroTime(nowMs),
    reportingController: "kube-proxy",
    reportingInstance: `kube-proxy-${node}`,
    ...occurrence,
  };
  await client.create({ group: "events.k8s.io", version: "v1", resource: "events" }, event);
}
