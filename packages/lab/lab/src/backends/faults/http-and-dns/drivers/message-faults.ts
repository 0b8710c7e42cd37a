// Applies HTTP faults to one request or response, whatever its protocol version.
//
// M1. Every matching fault applies: first the delays and edits, oldest first, and then an abort.
import { setTimeout } from "node:timers/promises";
import { readWhole } from "@lenj/base";
import { aborts, type HTTPFaultParameters } from "@lenj/faults";
import { editMessage, type Message } from "@lenj/faults/effects/http";

/** A larger body that a fault would patch aborts the exchange. */
const patchedBodyBytesMax = 16 * 2 ** 20;

/** A fault whose hits are counted. */
export type Counted<T> = T & { readonly onHit?: () => void };
export type Faults = readonly Counted<HTTPFaultParameters>[];

export class AbortError extends Error {
  constructor(readonly grpcStatus: NonNullable<HTTPFaultParameters["grpcStatus"]>) {
    super("Aborted by a fault");
  }
}

/** `body` is read only for a patch. Rejects with AbortError. */
export async function applyFaults(given: Message, body: AsyncIterable<Buffer>, faults: Faults): Promise<Message> {
  let message = given;
  for (const fault of faults) fault.onHit?.();
  for (const fault of faults.filter((one) => !aborts(one))) {
    if (fault.delayMs !== undefined) await setTimeout(fault.delayMs);
    if (fault.patchBody !== undefined && message.body === undefined)
      message = { ...message, body: await readWhole(body, patchedBodyBytesMax, () => new Error("The body is too large to patch")) };
    message = editMessage(message, fault);
  }
  if (faults.some(aborts)) throw new AbortError(faults.find(({ grpcStatus }) => grpcStatus)?.grpcStatus ?? "UNAVAILABLE");
  return message;
}

/** A compressed response could not be patched. */
export const headersToDrop = (forResponse: Faults): string[] =>
  forResponse.some(({ patchBody }) => patchBody !== undefined) ? ["Accept-Encoding"] : [];
