// The log of a container.
import { delay } from "@lenj/base";
import { isNotFound, resources } from "@lenj/client";
import { getRaw } from "@lenj/client/raw/read";
import { resourcePath } from "@lenj/client/rest/resource-path";
import type { corev1 } from "@lenj/proto/k8s";
import { containerStatusOf } from "../model/facts.js";
import type { CallContext } from "../protocol/dispatcher.js";
import { type LogRequest, logLinesMax } from "../protocol/reads.js";
import type { ReadAccess } from "./access.js";

const charactersPerMs = 500;

/** Resolves only if the log is complete. */
export async function followLog(
  { client, transport, realClock }: ReadAccess,
  { namespace, pod, container, previous, timestamps }: LogRequest,
  { signal, emit }: CallContext<string>,
): Promise<void> {
  const query = { container, previous, timestamps, follow: !previous, tailLines: logLinesMax };
  const { body } = await getRaw(transport, {
    path: resourcePath(resources.pods, { namespace, name: pod, subresource: "log", query }),
    signal,
  });
  emit("");
  for await (const text of body) {
    emit(text);
    // A container that floods its log is read more slowly, so that the page stays responsive.
    await delay(realClock, text.length / charactersPerMs, signal);
  }
  if (previous) return;
  // The response also ends without an error when the API server or the kubelet stops.
  const found = await client.get<corev1.Pod>(resources.pods, { namespace, name: pod }, { signal }).catch((error: unknown) => {
    if (!isNotFound(error)) throw error;
  });
  if (found && containerStatusOf(found, container)?.state?.running) throw new Error("The log stream has ended, and is being reopened");
}
