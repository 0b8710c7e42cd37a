// Responses of other servers, kept as CoreDNS' cache plugin does. Pure.
//
// C1. All records of a response get one time to live, of which a client is told what is left.
// C2. That there is no such name, or no such record, is kept only with the zone's SOA. Trouble of a server is not kept.
import { type RawRecord, readRecords, viewOf } from "./raw-message.js";

const entriesMax = 10_000;
const secondsMin = 5;
const typeSOA = 6;

/** The time to live of a response whose records have these. */
export const cachedSeconds = (ttls: readonly number[], secondsMax: number): number =>
  Math.min(secondsMax, Math.max(secondsMin, Math.min(...ttls)));

interface Entry {
  readonly message: Uint8Array;
  readonly records: readonly RawRecord[];
  readonly endMs: number;
}

export class AnswerCache {
  readonly #entries = new Map<string, Entry>();

  constructor(
    readonly nowMs: () => number,
    readonly secondsMax = 30,
  ) {}

  /** A copy of the response; undefined: there is none that still holds. */
  get(question: string): Uint8Array | undefined {
    const entry = this.#entries.get(question);
    if (entry === undefined) return undefined;
    const seconds = Math.ceil((entry.endMs - this.nowMs()) / 1_000);
    if (seconds <= 0) return void this.#entries.delete(question);
    const message = entry.message.slice();
    for (const { ttlAt } of entry.records) viewOf(message).setUint32(ttlAt, seconds);
    return message;
  }

  put(question: string, reply: Uint8Array): void {
    const message = Uint8Array.from(reply);
    const view = viewOf(message);
    const records = readRecords(view);
    if (records === undefined) return;
    const [isCut, rcode] = [(view.getUint8(2) & 2) !== 0, view.getUint8(3) & 0xf];
    const isLasting = records.some(({ type, isAnswer }) => type === typeSOA || (isAnswer && rcode === 0));
    if (isCut || (rcode !== 0 && rcode !== 3) || !isLasting) return;
    // The oldest makes room.
    if (this.#entries.size >= entriesMax) for (const oldest of this.#entries.keys()) if (this.#entries.delete(oldest)) break;
    const ttls = records.map(({ ttlAt }) => view.getUint32(ttlAt));
    this.#entries.set(question, { message, records, endMs: this.nowMs() + cachedSeconds(ttls, this.secondsMax) * 1_000 });
  }
}
