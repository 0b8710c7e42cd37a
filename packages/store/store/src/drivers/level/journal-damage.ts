// Tells damage inside LevelDB's write-ahead log from a torn last write. LevelDB skips both when it opens a database, and deletes the file.
// Source: LevelDB doc/log_format.md.
//
// J1. Every batch is synced before the next one is written (level-database.ts, D1 and D2). So an unreadable record that is followed by the
//     start of a later batch was acknowledged.
import { crc32c } from "@lenj/mvcc";

const blockBytes = 32_768;
/** Checksum, length and type. */
const headerBytes = 7;
const [wholeBatch, firstFragment, lastFragment] = [1, 2, 4];
/** A batch begins with its sequence number. */
const sequenceBytes = 8;

interface JournalRecord {
  readonly end: number;
  /** Of the batch that starts with this record. */
  readonly sequence: bigint | undefined;
}

/** The offset of an unreadable record that is not part of the last write. */
export function findJournalDamage(journal: Uint8Array): number | undefined {
  const view = new DataView(journal.buffer, journal.byteOffset, journal.length);
  let [offset, sequence] = [0, -1n];
  for (let record = readRecord(journal, view, 0); record !== undefined; record = readRecord(journal, view, offset)) {
    sequence = record.sequence ?? sequence;
    offset = spaceAt(record.end) < headerBytes ? record.end + spaceAt(record.end) : record.end;
  }
  // After a power cut, the end may hold blocks of a deleted log. Their batches are older.
  for (let later = offset + 1; later < journal.length; later++)
    if ((readRecord(journal, view, later)?.sequence ?? -1n) > sequence) return offset;
  return undefined;
}

const spaceAt = (offset: number): number => blockBytes - (offset % blockBytes);

function readRecord(journal: Uint8Array, view: DataView, offset: number): JournalRecord | undefined {
  const type = journal[offset + headerBytes - 1] ?? 0;
  if (type < wholeBatch || type > lastFragment) return undefined;
  const length = view.getUint16(offset + 4, true);
  const end = offset + headerBytes + length;
  if (end > journal.length || end - offset > spaceAt(offset)) return undefined;
  const crc = crc32c(journal.subarray(offset + headerBytes - 1, end));
  const masked = (((crc >>> 15) | (crc << 17)) + 0xa282ead8) >>> 0;
  if (view.getUint32(offset, true) !== masked) return undefined;
  const startsBatch = type <= firstFragment && length >= sequenceBytes;
  return { end, sequence: startsBatch ? view.getBigUint64(offset + headerBytes, true) : undefined };
}
