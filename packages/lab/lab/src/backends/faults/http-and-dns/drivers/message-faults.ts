// Applies HTTP faults to one request or response, whatever its protocol version.
//
// M1. Every matching fault applies: first the delays and edits, oldest first, and then an abort.
// M2. A fault that only patches has no hit where the body is not JSON, and one that only replaces the body none where there can be no body.
import { setTimeout } from "node:timers/promises";
import { brotliDecompressSync, unzipSync } from "node:zlib";
import { attempt, readWhole } from "@lenj/base";
import { aborts, type HTTPFaultParameters } from "@lenj/faults";
import { editMessage, type Message, matchesRequest, withoutHeaders } from "@lenj/faults/effects/http";
import { mayHaveBody } from "../http1-heads.js";

/** A larger body that a fault would patch aborts the exchange. */
const patchedBodyBytesMax = 16 * 2 ** 20;

/** A fault whose hits are counted. When it has `ended`, the messages that it is delaying continue. */
export type Counted<T> = T & { readonly onHit?: (isProbe?: boolean) => void; readonly ended?: AbortSignal };
export type Faults = readonly Counted<HTTPFaultParameters>[];

export class AbortError extends Error {
  constructor(readonly grpcStatus: NonNullable<HTTPFaultParameters["grpcStatus"]>) {
    super("Aborted by a fault");
  }
}

/** The faults that select a request, or its response. */
export function selectFaults(faults: Faults, request: Message): Faults {
  const isProbe = request.headers.some(([name, value]) => name.toLowerCase() === "user-agent" && value.startsWith("kube-probe/"));
  return faults.filter((fault) => matchesRequest(fault, request)).map((fault) => ({ ...fault, onHit: () => fault.onHit?.(isProbe) }));
}

/** `body` is read only for a patch. Rejects with AbortError. */
export async function applyFaults(given: Message, body: AsyncIterable<Buffer>, selected: Faults): Promise<Message> {
  // A response may come after the end of a fault that has selected its request.
  const faults = selected.filter(({ ended }) => ended?.aborted !== true);
  let message = given;
  const isBodiless = given.code !== 0 && !mayHaveBody(given.method, given.code);
  for (const fault of faults) if (!onlyPatches(fault) && !(isBodiless && hasOnlyEffect(fault, "setBody"))) fault.onHit?.();
  for (const fault of faults.filter((one) => !aborts(one))) {
    if (fault.delayMs !== undefined) await setTimeout(fault.delayMs, undefined, { signal: fault.ended }).catch(() => {});
    if (fault.patchBody !== undefined && message.body === undefined && !isStream(message))
      message = { ...message, body: await readWhole(body, patchedBodyBytesMax, () => new Error("The body is too large to patch")) };
    const plain = fault.patchBody === undefined ? message : decompressed(message);
    const edited = editMessage(plain, fault);
    if (onlyPatches(fault) && edited.body === plain.body) continue; // M2
    if (onlyPatches(fault)) fault.onHit?.();
    message = edited;
  }
  if (faults.some(aborts)) throw new AbortError(faults.find(({ grpcStatus }) => grpcStatus)?.grpcStatus ?? "UNAVAILABLE");
  return message;
}

/** Such a body is no JSON document, and may never end. */
const isStream = ({ headers }: Message): boolean =>
  headers.some(
    ([name, value]) =>
      name.toLowerCase() === "content-type" &&
      /^(audio\/|video\/|image\/|multipart\/|text\/event-stream|application\/(grpc|x-ndjson))/i.test(value),
  );

const hasOnlyEffect = (fault: HTTPFaultParameters, effect: "setBody" | "patchBody"): boolean =>
  fault[effect] !== undefined &&
  !aborts(fault) &&
  !Object.entries(fault).some(([field, value]) => value !== undefined && field !== effect && /^(set|add|patch|delayMs)/.test(field));
const onlyPatches = (fault: HTTPFaultParameters): boolean => hasOnlyEffect(fault, "patchBody");

/** Some servers compress even if the request does not allow it. */
function decompressed(message: Message): Message {
  const { headers, body } = message;
  const encoding = headers.find(([name]) => name.toLowerCase() === "content-encoding")?.[1].toLowerCase();
  if (encoding === undefined || body === undefined) return message;
  const plain = attempt(() => (encoding === "br" ? brotliDecompressSync : unzipSync)(body, { maxOutputLength: patchedBodyBytesMax }));
  return plain === undefined ? message : { ...message, headers: withoutHeaders(headers, ["Content-Encoding"]), body: plain };
}

/** The server could choose an encoding that Node.js does not have. */
export const headersToDrop = (forResponse: Faults): string[] =>
  forResponse.some(({ patchBody }) => patchBody !== undefined) ? ["Accept-Encoding"] : [];
