// DNS messages as bytes, with names compressed and as many records as fit. Pure.
//
// The codec library writes every name in full, which fills a plain UDP answer with a handful of records.
// E1. The first record that does not fit ends the message and marks it as cut. As in CoreDNS, that holds for an additional one too.
// E2. Names are compressed where every resolver expects it: owners, and targets of CNAME, NS and PTR. Source: RFC 3597 §4.
import packet from "dns-packet";

export interface WireRecord {
  readonly name: string;
  readonly type: string;
  readonly ttl: number;
  readonly data: unknown;
}

export interface MessageParts {
  readonly id: number;
  /** Flags and response code as one number, without the bit that says "cut". */
  readonly flags: number;
  readonly questions: readonly { readonly name: string; readonly type: string; readonly class?: string | undefined }[];
  readonly answers: readonly WireRecord[];
  readonly authorities: readonly WireRecord[];
  readonly additionals: readonly WireRecord[];
  /** EDNS record of the answer; undefined where the question had none. */
  readonly edns: { readonly udpPayloadSize: number; readonly extendedRcode: number; readonly dnssecOK: boolean } | undefined;
}

const headerBytes = 12;
const ednsRecordBytes = 11;
const responseFlag = 0x8000;
/** RFC 1035 §4.1.4: the two high bits say that the rest is an offset. */
const pointerMark = 0xc000;
const nameBytesMax = 255;
const labelBytesMax = 63;
/** Where a record's data starts in a message that holds nothing else, under the name ".". */
const lonelyDataOffset = headerBytes + 1 + 10;

type Questions = NonNullable<packet.Packet["questions"]>;
type Answers = NonNullable<packet.Packet["answers"]>;

/** Throws RangeError where a name has a label or length that DNS cannot carry. */
export function encodeMessage(parts: MessageParts, bytesMax: number): Buffer {
  const writer = new Writer(bytesMax - (parts.edns === undefined ? 0 : ednsRecordBytes));
  for (const question of parts.questions) writer.question(question);
  const counts = [0, 0, 0];
  const isCut = [parts.answers, parts.authorities, parts.additionals].some((records, section) => {
    counts[section] = writer.records(records);
    return counts[section] < records.length;
  });

  const header = Buffer.alloc(headerBytes);
  header.writeUInt16BE(parts.id, 0);
  header.writeUInt16BE(responseFlag | parts.flags | (isCut ? packet.TRUNCATED_RESPONSE : 0), 2);
  header.writeUInt16BE(parts.questions.length, 4);
  header.writeUInt16BE(counts[0] ?? 0, 6);
  header.writeUInt16BE(counts[1] ?? 0, 8);
  header.writeUInt16BE((counts[2] ?? 0) + (parts.edns === undefined ? 0 : 1), 10);
  return Buffer.concat([header, ...writer.chunks, ...(parts.edns === undefined ? [] : [ednsRecord(parts.edns)])]);
}

/** RFC 6891 §6.1.2. */
function ednsRecord({ udpPayloadSize, extendedRcode, dnssecOK }: NonNullable<MessageParts["edns"]>): Buffer {
  const record = Buffer.alloc(ednsRecordBytes);
  record.writeUInt16BE(41, 1);
  record.writeUInt16BE(udpPayloadSize, 3);
  record[5] = extendedRcode;
  record.writeUInt16BE(dnssecOK ? packet.DNSSEC_OK : 0, 7);
  return record;
}

class Writer {
  readonly chunks: Buffer[] = [];
  /** Where a name, or the end of one, was written before. */
  readonly #offsets = new Map<string, number>();
  #length = headerBytes;

  constructor(readonly bytesMax: number) {}

  question(question: MessageParts["questions"][number]): void {
    const encoded = packet.encode({ questions: [question] as unknown as Questions });
    this.#append([this.#name(question.name, this.#length), encoded.subarray(encoded.length - 4)]);
  }

  /** Writes records until one does not fit; returns how many did. */
  records(records: readonly WireRecord[]): number {
    for (const [position, record] of records.entries()) {
      const chunks = this.#record(record);
      const length = chunks.reduce((total, chunk) => total + chunk.length, 0);
      if (this.#length + length > this.bytesMax) {
        for (const [name, offset] of this.#offsets) if (offset >= this.#length) this.#offsets.delete(name);
        return position;
      }
      this.#append(chunks);
    }
    return records.length;
  }

  #append(chunks: readonly Buffer[]): void {
    for (const chunk of chunks) {
      this.chunks.push(chunk);
      this.#length += chunk.length;
    }
  }

  #record(record: WireRecord): Buffer[] {
    const owner = this.#name(record.name, this.#length);
    const alone = packet.encode({ answers: [{ ...record, name: "." }] as unknown as Answers });
    const fixed = Buffer.from(alone.subarray(headerBytes + 1, lonelyDataOffset));
    const isName = record.type === "CNAME" || record.type === "PTR" || record.type === "NS";
    const data = isName
      ? this.#name(String(record.data), this.#length + owner.length + fixed.length)
      : Buffer.from(alone.subarray(lonelyDataOffset));
    fixed.writeUInt16BE(data.length, 8);
    return [owner, fixed, data];
  }

  /** `offset`: where the name will stand in the message. */
  #name(text: string, offset: number): Buffer {
    const labels = text.replace(/\.$/, "").split(".").filter(Boolean);
    const bytes: number[] = [];
    for (let first = 0; first < labels.length; first++) {
      const rest = labels.slice(first).join(".");
      const known = this.#offsets.get(rest);
      if (known !== undefined) return Buffer.from([...bytes, (pointerMark | known) >> 8, known & 0xff]);
      if (offset + bytes.length < 0x4000) this.#offsets.set(rest, offset + bytes.length);
      const label = Buffer.from(labels[first] ?? "", "utf8");
      if (label.length > labelBytesMax)
        throw new RangeError(`Cannot encode the name ${text}: a label is longer than ${labelBytesMax} bytes`);
      bytes.push(label.length, ...label);
    }
    if (bytes.length >= nameBytesMax) throw new RangeError(`Cannot encode the name ${text}: it is longer than ${nameBytesMax} bytes`);
    return Buffer.from([...bytes, 0]);
  }
}
