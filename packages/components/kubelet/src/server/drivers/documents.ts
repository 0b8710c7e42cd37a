// The kubelet's non-streaming endpoints: pods, usage, metrics, configuration and node logs.
import type { IncomingMessage, ServerResponse } from "node:http";
import type { corev1 } from "@lenj/proto/k8s";
import type { PodRuntimeState } from "../../cri/core/runtime-state.js";
import { podUID } from "../../pods/core/identity.js";
import { containerMetrics } from "../../stats/core/container-metrics.js";
import { formatMetrics, type MetricFamily } from "../../stats/core/exposition.js";
import { resourceMetrics } from "../../stats/core/resource-metrics.js";
import { summary } from "../../stats/core/summary.js";
import type { NodeUsage, PodUsage, VolumeUsage } from "../../stats/core/usage.js";
import { serveNodeLogs } from "./node-logs.js";
import { sendJSON, sendText } from "./responses.js";

export interface DocumentPorts {
  readonly pods: () => readonly corev1.Pod[];
  readonly runtimeOf: (uid: string) => PodRuntimeState | undefined;
  readonly nodeUsage: () => Promise<NodeUsage>;
  /** Rejects if the runtime does not respond. */
  readonly podUsage: () => Promise<readonly PodUsage[]>;
  readonly volumeUsage: (pod: corev1.Pod) => Promise<readonly VolumeUsage[]>;
  readonly probeMetrics: () => readonly MetricFamily[];
  readonly configuration: () => unknown;
  /** Directory of the node's logs. */
  readonly logRoot: string;
  readonly nowMs: () => number;
}

/** False, having written nothing, for a path that is none of them. */
export async function serveDocument(
  ports: DocumentPorts,
  path: string,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<boolean> {
  const document = documents[path.replace(/(.)\/$/, "$1")];
  const isLog = path === "/logs" || path.startsWith("/logs/");
  if (document === undefined && !isLog) return false;
  if (request.method !== "GET" && request.method !== "HEAD") sendText(response, 405, "405: Method Not Allowed");
  else if (document !== undefined) await document(ports, response);
  else await serveNodeLogs(ports.logRoot, decodeURIComponent(path.slice("/logs/".length)), response);
  return true;
}

type Reply = (ports: DocumentPorts, response: ServerResponse) => Promise<void> | void;

const documents: Readonly<Record<string, Reply>> = {
  "/pods": ({ pods }, response) => sendPods(response, pods()),
  "/runningpods": ({ pods, runtimeOf }, response) =>
    sendPods(
      response,
      pods().filter((pod) => (runtimeOf(podUID(pod))?.containers ?? []).some(({ state }) => state === "running")),
    ),
  "/configz": ({ configuration }, response) => sendJSON(response, configuration()),
  "/stats/summary": async ({ nodeUsage, podUsage, volumeUsage, pods }, response) => {
    const known = new Map(pods().map((pod) => [podUID(pod), pod]));
    const used = (await podUsage()).map(async (pod) => ({ ...pod, volumes: await volumeUsage(known.get(pod.uid) ?? {}) }));
    sendJSON(response, summary(await nodeUsage(), await Promise.all(used)));
  },
  "/metrics/resource": async ({ nodeUsage, podUsage }, response) => {
    // The node's own usage is reported even if the runtime does not respond.
    const pods = await podUsage().catch(() => undefined);
    sendMetrics(response, resourceMetrics(await nodeUsage(), pods ?? [], pods === undefined));
  },
  "/metrics/cadvisor": async ({ nodeUsage, podUsage, nowMs }, response) =>
    sendMetrics(response, containerMetrics(await nodeUsage(), await podUsage(), nowMs())),
  "/metrics/probes": ({ probeMetrics }, response) => sendMetrics(response, probeMetrics()),
};

function sendPods(response: ServerResponse, items: readonly corev1.Pod[]): void {
  sendJSON(response, { kind: "PodList", apiVersion: "v1", metadata: {}, items });
}

function sendMetrics(response: ServerResponse, families: readonly MetricFamily[]): void {
  const text = formatMetrics(families);
  response
    .writeHead(200, { "content-type": "text/plain; version=0.0.4; charset=utf-8", "content-length": Buffer.byteLength(text) })
    .end(text);
}
