// The records of a response that is passed on without being decoded. Pure. Source: RFC 1035 §4.1.

export interface RawRecord {
  readonly type: number;
  readonly isAnswer: boolean;
  /** Offsets in the message. */
  readonly ttlAt: number;
  readonly dataAt: number;
  readonly end: number;
}

const [typeA, typeAAAA, typeOPT] = [1, 28, 41];

/** Without the EDNS record. Undefined if the message breaks off. */
export function readRecords(view: DataView): RawRecord[] | undefined {
  const records: RawRecord[] = [];
  let end = 12;
  try {
    const [questions = 0, answers = 0, authorities = 0, additionals = 0] = [4, 6, 8, 10].map((at) => view.getUint16(at));
    for (let n = 0; n < questions; n++) end = nameEnd(view, end) + 4;
    for (let n = 0; n < answers + authorities + additionals; n++) {
      const fixed = nameEnd(view, end);
      const type = view.getUint16(fixed);
      end = fixed + 10 + view.getUint16(fixed + 8);
      if (type !== typeOPT) records.push({ type, isAnswer: n < answers, ttlAt: fixed + 4, dataAt: fixed + 10, end });
    }
  } catch {
    return undefined;
  }
  return end > view.byteLength ? undefined : records;
}

export const viewOf = ({ buffer, byteOffset, length }: Uint8Array): DataView => new DataView(buffer, byteOffset, length);

/** Changes the order of the addresses in the answer, in place. */
export function rotateInMessage<T extends Uint8Array>(message: T, turn: number): T {
  const records = readRecords(viewOf(message)) ?? [];
  const original = Uint8Array.from(message);
  for (const [type, length] of [
    [typeA, 4],
    [typeAAAA, 16],
  ]) {
    const addresses = records.filter((one) => one.isAnswer && one.type === type && one.end - one.dataAt === length);
    for (const [position, { dataAt }] of addresses.entries()) {
      const source = addresses[(position + turn) % addresses.length] as RawRecord;
      message.set(original.subarray(source.dataAt, source.end), dataAt);
    }
  }
  return message;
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
