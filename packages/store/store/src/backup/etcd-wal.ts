// Reads just enough of etcd's write-ahead log to recognize one that `snapshot restore` wrote and that etcd has not used since.
//
// Such a log holds one membership entry per member in term 1, and a snapshot record that covers them all. Every key is then in the database
// file. Any other log can hold writes that the database file lacks.
// Source: etcd server/storage/wal (format), etcdutl/snapshot/v3_snapshot.go (saveWALAndSnap).
import { Reader, readBigint, wireType } from "@lenj/base/wire";

const recordType = { entry: 2n, hardState: 3n, snapshot: 5n } as const;
const confChangeEntry = 1n;
const frameHeaderBytes = 8;

type Fields = ReadonlyMap<number, bigint | Uint8Array>;

/** The peer URLs of each member of a freshly restored cluster, or undefined for any other log. `wal` is the start of the only log file. */
export function restoredMembers(wal: Buffer): string[][] | undefined {
  try {
    const members: string[][] = [];
    let snapshotIndex = 0;
    for (const record of records(wal)) {
      const type = record.get(1);
      if (type === recordType.entry) {
        const entry = nested(record, 3);
        if (entry.get(1) !== confChangeEntry || entry.get(2) !== 1n) return undefined;
        const member = JSON.parse(Buffer.from(nested(entry, 4).get(4) as Uint8Array).toString()) as { peerURLs: string[] };
        members.push([...member.peerURLs]);
      } else if (type === recordType.hardState && nested(record, 3).get(1) !== 1n) return undefined;
      else if (type === recordType.snapshot) snapshotIndex = Number(nested(record, 3).get(1) ?? 0n);
    }
    return members.length > 0 && snapshotIndex === members.length ? members : undefined;
  } catch {
    // A log that cannot be read to its end proves nothing.
    return undefined;
  }
}

/** The file is preallocated: only zeros follow the last record. */
function* records(wal: Buffer): Generator<Fields> {
  for (let offset = 0; wal.subarray(offset).some((byte) => byte !== 0);) {
    const length = wal.readUIntLE(offset, 6);
    const padding = wal.readUInt8(offset + 7) & 0x07;
    const start = offset + frameHeaderBytes;
    if (length === 0 || start + length > wal.length) throw new RangeError("incomplete record");
    yield decodeFields(wal.subarray(start, start + length));
    offset = start + length + padding;
  }
}

const nested = (message: Fields, field: number): Fields => decodeFields(message.get(field) as Uint8Array);

function decodeFields(bytes: Uint8Array): Fields {
  const fields = new Map<number, bigint | Uint8Array>();
  for (const reader = Reader.create(bytes); reader.pos < reader.len;) {
    const tag = reader.uint32();
    if ((tag & 7) === wireType.varint) fields.set(tag >>> 3, readBigint(reader));
    else if ((tag & 7) === wireType.bytes) fields.set(tag >>> 3, reader.bytes());
    else reader.skipType(tag & 7);
  }
  return fields;
}
