// The server name in the first record of a TLS connection (RFC 8446, 4.1.2, and RFC 6066, 3). Pure.

const headerBytes = 5;

/** Whether the bytes hold the whole first record. */
export const hasFirstRecord = (bytes: Buffer): boolean =>
  bytes.length >= headerBytes && bytes.length >= headerBytes + bytes.readUInt16BE(3);

/** Undefined if the record is no ClientHello, or names no server. */
export function parseServerName(record: Buffer): string | undefined {
  try {
    if (record[0] !== 22 || record[headerBytes] !== 1) return undefined;
    // After the message's header, the version and the random bytes: the session ID, cipher suites and compression methods.
    let at = headerBytes + 38;
    for (const lengthBytes of [1, 2, 1]) at += lengthBytes + record.readUIntBE(at, lengthBytes);
    for (at += 2; record.readUInt16BE(at) !== 0; ) at += 4 + record.readUInt16BE(at + 2);
    return record.toString("latin1", at + 9, at + 9 + record.readUInt16BE(at + 7));
  } catch {
    return undefined; // It ended early.
  }
}
