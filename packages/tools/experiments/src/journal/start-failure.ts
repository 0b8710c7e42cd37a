// Why a service did not start. The objects and events that tell are deleted with the run.
import { resources } from "@lenj/client";
import { isReady } from "@lenj/client/object-state";
import type { corev1 } from "@lenj/proto/k8s";
import { abridge } from "../judge/findings.js";
import type { RunPorts } from "../run/ports.js";
import { listTimeoutMs } from "../run/recovery.js";
import { withDeadline } from "../run/waiting.js";
import { readLastOutputs } from "./lab-entries.js";

const lengthMax = 300;

/** Indented lines: the newest warning of each reason since `sinceWallMs` that may still hold, why containers exit, and the Services without endpoints. */
export async function explainStartFailure(
  namespace: string,
  sinceWallMs: number,
  ports: Pick<RunPorts, "client" | "clock" | "kubectl">,
): Promise<string> {
  const { client, clock } = ports;
  const [events, endpoints, pods] = await withDeadline(clock, listTimeoutMs, (signal) =>
    Promise.all([
      client.list<corev1.Event>(resources.events, { namespace, signal }),
      client.list<corev1.Endpoints>(resources.endpoints, { namespace, signal }),
      client.list<corev1.Pod>(resources.pods, { namespace, signal }),
    ]),
  );
  // The API rounds times down to seconds.
  const timeOf = (event: corev1.Event): number =>
    Date.parse(String(event.series?.lastObservedTime ?? event.lastTimestamp ?? event.eventTime)) + 1_000;
  const isOver = ({ reason, involvedObject: { kind, name } }: corev1.Event): boolean =>
    kind === "Pod" &&
    pods.items.some((pod) => pod.metadata?.name === name && (isReady(pod) || (reason === "FailedScheduling" && pod.spec?.nodeName)));
  const warnings = events.items
    .filter((event) => event.type === "Warning" && timeOf(event) > sinceWallMs && !isOver(event))
    .sort((a, b) => timeOf(a) - timeOf(b));
  const lines = [
    ...Array.from(
      new Map(warnings.map((event) => [event.reason, event])).values(),
      ({ involvedObject: { kind, name }, message = "" }) => `${kind} ${name}: ${message.replace(/\s+/g, " ").slice(0, lengthMax)}`,
    ),
    ...(await readLastOutputs(pods.items, ports, 0)).map(({ subject, text }) => `${subject}: ${text}`),
    ...endpoints.items.flatMap(({ metadata, subsets = [] }) =>
      subsets.length > 0
        ? []
        : `Service ${metadata?.name} has no endpoints. Most likely no started pod matches its selector and its \`targetPort\`.`,
    ),
  ];
  return abridge(lines)
    .map((line) => `\n  ${line}`)
    .join("");
}
