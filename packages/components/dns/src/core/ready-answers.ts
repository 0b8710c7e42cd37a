// Answers that were given before and are still right: most questions of a cluster are the same few, and coding one again costs more than
// all the rest. Pure.
//
// Y1. An answer is kept for the very same message, but for its number, and until anything in the cluster changes.
// Y2. Where addresses take turns, each question is answered anew.
import type { Reply, ResponseCode } from "./respond.js";

export interface ReadyAnswer {
  readonly type: string;
  readonly rcode: ResponseCode;
  readonly bytes: Buffer;
}

/** Questions with something of their own in each, such as cookies, would fill any room. */
const answersMax = 4_096;
const messageBytesMax = 512;
const numberBytes = 2;

export class ReadyAnswers {
  readonly #answers = new Map<string, ReadyAnswer>();
  #version = -1;

  /** The answer to `message`, as it goes back; `version` is that of the cluster. */
  find(message: Buffer, version: number): ReadyAnswer | undefined {
    if (version !== this.#version || message.length > messageBytesMax) return undefined;
    const known = this.#answers.get(keyOf(message));
    if (known === undefined) return undefined;
    const bytes = Buffer.allocUnsafe(known.bytes.length);
    bytes.set(known.bytes);
    bytes.writeUInt16BE(message.readUInt16BE(0));
    return { type: known.type, rcode: known.rcode, bytes };
  }

  keep(message: Buffer, version: number, type: string, reply: Reply, bytes: Buffer): void {
    const addresses = (reply.answers ?? []).filter((record) => record.type === "A" || record.type === "AAAA");
    if (addresses.length > 1 || message.length > messageBytesMax) return;
    if (version !== this.#version || this.#answers.size >= answersMax) this.#answers.clear();
    this.#version = version;
    this.#answers.set(keyOf(message), { type, rcode: reply.rcode, bytes });
  }
}

const keyOf = (message: Buffer): string => message.toString("latin1", numberBytes);
