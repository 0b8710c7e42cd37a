// Answers of other servers, kept for as long as they said, and half a minute at most. Pure.
//
// C1. Who gets an answer from here is told what is left of its time.
// C2. That there is no such name, or no such record, is kept as long as the zone's SOA says; trouble of a server is not kept.
// Source: RFC 1035 §4.1, RFC 2308 §5.

const secondsMax = 30;
const entriesMax = 10_000;
const typeSOA = 6;
const typeOPT = 41;

interface Entry {
  readonly message: Uint8Array;
  readonly ttls: readonly TimeToLive[];
  readonly keptAtMs: number;
  readonly endMs: number;
}

interface TimeToLive {
  readonly offset: number;
  readonly seconds: number;
}

export class AnswerCache {
  readonly #entries = new Map<string, Entry>();

  constructor(readonly nowMs: () => number) {}

  /** A copy of the answer; undefined: there is none that still holds. */
  get(question: string): Uint8Array | undefined {
    const entry = this.#entries.get(question);
    const nowMs = this.nowMs();
    if (entry === undefined) return undefined;
    if (nowMs >= entry.endMs) {
      this.#entries.delete(question);
      return undefined;
    }
    const message = entry.message.slice();
    const view = new DataView(message.buffer);
    const elapsed = Math.floor((nowMs - entry.keptAtMs) / 1_000);
    for (const { offset, seconds } of entry.ttls) view.setUint32(offset, Math.max(0, seconds - elapsed));
    return message;
  }

  put(question: string, reply: Uint8Array): void {
    const message = reply.slice();
    const read = readTimes(message);
    if (read === undefined || read.seconds <= 0) return;
    // The oldest makes room.
    if (this.#entries.size >= entriesMax) for (const oldest of this.#entries.keys()) if (this.#entries.delete(oldest)) break;
    const keptAtMs = this.nowMs();
    this.#entries.set(question, { message, ttls: read.ttls, keptAtMs, endMs: keptAtMs + Math.min(read.seconds, secondsMax) * 1_000 });
  }
}

/** Where the times to live stand, and how long the whole holds; undefined: it is not to be kept, or is no answer. */
function readTimes(message: Uint8Array): { readonly ttls: readonly TimeToLive[]; readonly seconds: number } | undefined {
  if (message.length < 12) return undefined;
  const view = new DataView(message.buffer, message.byteOffset, message.length);
  const rcode = view.getUint8(3) & 0xf;
  const isCut = (view.getUint8(2) & 2) !== 0;
  if (isCut || (rcode !== 0 && rcode !== 3)) return undefined;
  const [questions, answers, authorities, additionals] = [4, 6, 8, 10].map((at) => view.getUint16(at)) as [number, number, number, number];
  const ttls: TimeToLive[] = [];
  let denial: number | undefined;
  let offset = 12;
  try {
    for (let n = 0; n < questions; n++) offset = nameEnd(view, offset) + 4;
    for (let n = 0; n < answers + authorities + additionals; n++) {
      const fixed = nameEnd(view, offset);
      const [type, seconds, length] = [view.getUint16(fixed), view.getUint32(fixed + 4), view.getUint16(fixed + 8)];
      offset = fixed + 10 + length;
      if (offset > message.length) return undefined;
      if (type === typeOPT) continue;
      ttls.push({ offset: fixed + 4, seconds });
      // The last field of an SOA is for names that do not exist.
      if (type === typeSOA && n >= answers) denial = Math.min(seconds, view.getUint32(offset - 4));
    }
  } catch {
    return undefined; // Cut off in the middle of a record.
  }
  const ofAnswers = ttls.slice(0, answers).map(({ seconds }) => seconds);
  return { ttls, seconds: rcode === 0 && answers > 0 ? Math.min(...ofAnswers) : (denial ?? 0) };
}

function nameEnd(view: DataView, start: number): number {
  let offset = start;
  for (;;) {
    const length = view.getUint8(offset);
    if (length === 0) return offset + 1;
    if (length >= 0xc0) return offset + 2;
    offset += 1 + length;
  }
}
