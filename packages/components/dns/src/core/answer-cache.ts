// Responses of other servers, kept as CoreDNS' cache plugin does. Pure.
//
// C1. All records of a response get one time to live, of which a client is told what is left.
// C2. That there is no such name, or no such record, is kept only with the zone's SOA. Trouble of a server is not kept.
import { type Caching, cachedSeconds } from "./corefile/cache.js";
import { type RawRecord, readRecords, viewOf } from "./raw-message.js";

const entriesMax = 10_000;

const typeSOA = 6;

interface Entry {
  readonly message: Uint8Array;
  readonly records: readonly RawRecord[];
  readonly endMs: number;
}

export class AnswerCache {
  readonly #entries = new Map<string, Entry>();

  constructor(
    readonly nowMs: () => number,
    readonly caching: Caching,
  ) {}

  /** A copy of the response; undefined: there is none that still holds. */
  get(question: string): Uint8Array | undefined {
    const entry = this.#entries.get(question);
    if (entry === undefined) return undefined;
    const seconds = Math.ceil((entry.endMs - this.nowMs()) / 1_000);
    if (seconds <= 0) return void this.#entries.delete(question);
    return withTTL(entry, seconds);
  }

  /** Returns the response as its first client gets it. */
  put(question: string, reply: Uint8Array): Uint8Array {
    const message = Uint8Array.from(reply);
    const view = viewOf(message);
    const records = readRecords(view);
    if (records === undefined) return reply;
    const [isCut, rcode] = [(view.getUint8(2) & 2) !== 0, view.getUint8(3) & 0xf];
    const isLasting = records.some(({ type, isAnswer }) => type === typeSOA || (isAnswer && rcode === 0));
    if (isCut || (rcode !== 0 && rcode !== 3) || !isLasting) return reply;
    const rule = rcode === 0 && records.some(({ isAnswer }) => isAnswer) ? this.caching.success : this.caching.denial;
    const seconds = cachedSeconds(
      records.map(({ ttlAt }) => view.getUint32(ttlAt)),
      rule,
    );
    const entry = { message, records, endMs: this.nowMs() + seconds * 1_000 };
    // The oldest makes room.
    if (this.#entries.size >= entriesMax) for (const oldest of this.#entries.keys()) if (this.#entries.delete(oldest)) break;
    if (rule.isKept) this.#entries.set(question, entry);
    return withTTL(entry, seconds);
  }
}

function withTTL({ message, records }: Entry, seconds: number): Uint8Array {
  const copy = message.slice();
  for (const { ttlAt } of records) viewOf(copy).setUint32(ttlAt, seconds);
  return copy;
}
