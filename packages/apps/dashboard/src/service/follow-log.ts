// The log of a container.
import { delay, startDeadline } from "@lenj/base";
import { isNotFound, resources } from "@lenj/client";
import { getRaw } from "@lenj/client/raw/read";
import { readBody } from "@lenj/client/raw/transport";
import { resourcePath } from "@lenj/client/rest/resource-path";
import type { corev1 } from "@lenj/proto/k8s";
import { containerStatusOf } from "../model/facts.js";
import type { CallContext } from "../protocol/dispatcher.js";
import { type LogRequest, logLinesMax } from "../protocol/reads.js";
import type { ReadAccess } from "./access.js";

const charactersPerMs = 500;

/** How often a silent stream is compared with the end of the log, and how long the node may take to respond. */
const [silenceMs, checkMsMax] = [3_000, 8_000];
const comparedCharacters = 1_000;

/** Resolves only if the log is complete. */
export async function followLog(
  { client, transport, realClock, isBehindAPIServer }: ReadAccess,
  { namespace, pod, container, previous, timestamps }: LogRequest,
  { signal, emit }: CallContext<string>,
): Promise<void> {
  const open = (more: { follow: boolean; tailLines: number }, signal: AbortSignal): ReturnType<typeof getRaw> => {
    const query = { container, previous, timestamps, ...more };
    return getRaw(transport, { path: resourcePath(resources.pods, { namespace, name: pod, subresource: "log", query }), signal });
  };
  const stop = new AbortController();
  const reading = AbortSignal.any([signal, stop.signal]);
  let [chunks, end] = [0, ""];
  const read = async (): Promise<void> => {
    const { body } = await open({ follow: !previous, tailLines: logLinesMax }, reading);
    emit("");
    for await (const text of body) {
      [chunks, end] = [chunks + 1, (end + text).slice(-comparedCharacters)];
      emit(text);
      // A container that floods its log is read more slowly, so that the page stays responsive.
      await delay(realClock, text.length / charactersPerMs, reading);
    }
  };
  // A stream from a node that is cut off stays open, and resumes long after the node is back.
  const check = async (): Promise<never> => {
    for (;;) {
      const before = chunks;
      await delay(realClock, silenceMs, reading);
      if (chunks !== before) continue;
      const deadline = startDeadline(realClock, checkMsMax, reading);
      const last = await open({ follow: false, tailLines: 1 }, deadline.signal)
        .then(readBody)
        .catch((cause: unknown) => Promise.reject(deadline.signal.aborted ? new Error("The pod's node is not responding") : cause))
        .finally(() => deadline.cancel());
      if (chunks === before && !end.endsWith(last.slice(-comparedCharacters)))
        throw new Error("The log stream is behind, and is being reopened");
    }
  };
  await Promise.race([read(), ...(isBehindAPIServer && !previous ? [check()] : [])]).finally(() => stop.abort());
  if (previous) return;
  // The response also ends without an error when the API server or the kubelet stops.
  const found = await client.get<corev1.Pod>(resources.pods, { namespace, name: pod }, { signal }).catch((error: unknown) => {
    if (!isNotFound(error)) throw error;
  });
  if (found && containerStatusOf(found, container)?.state?.running) throw new Error("The log stream has ended, and is being reopened");
}
