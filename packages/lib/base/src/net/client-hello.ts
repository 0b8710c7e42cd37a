// Reads the server name from the first bytes of a TLS connection, before the handshake starts. Pure.
// Source: RFC 8446 sections 4.1.2 and 5.1; RFC 6066 section 3.
import { attempt } from "../errors.js";

const handshakeRecord = 22;
const recordHeaderBytes = 5;
const messageHeaderBytes = 4;
/** A larger ClientHello is treated as one without a server name. */
const helloBytesMax = 65_536;

/** Undefined: more bytes are needed. "": there is no server name, or the bytes are not a ClientHello (the TLS library reports that). */
export function parseServerName(bytes: Buffer): string | undefined {
  // One message may be split across records.
  const fragments: Buffer[] = [];
  for (let at = 0; at < bytes.length;) {
    if (bytes[at] !== handshakeRecord) {
      if (at === 0) return "";
      break;
    }
    if (at + recordHeaderBytes > bytes.length) break;
    const end = at + recordHeaderBytes + bytes.readUInt16BE(at + 3);
    fragments.push(bytes.subarray(at + recordHeaderBytes, end));
    at = end;
  }
  const message = Buffer.concat(fragments);
  if (message.length < messageHeaderBytes || message.length < messageHeaderBytes + message.readUIntBE(1, 3))
    return bytes.length > helloBytesMax ? "" : undefined;
  // A length may point past the end of the message.
  return attempt(() => serverNameOf(message.subarray(messageHeaderBytes, messageHeaderBytes + message.readUIntBE(1, 3)))) ?? "";
}

function serverNameOf(hello: Buffer): string {
  // Version and random, then session ID, cipher suites, compression methods and the length of the extensions.
  let at = 34;
  at += 1 + hello.readUInt8(at);
  at += 2 + hello.readUInt16BE(at);
  at += 1 + hello.readUInt8(at);
  for (at += 2; at < hello.length; at += 4 + hello.readUInt16BE(at + 2))
    if (hello.readUInt16BE(at) === 0) return hello.toString("latin1", at + 9, at + 9 + hello.readUInt16BE(at + 7)).toLowerCase();
  return "";
}
