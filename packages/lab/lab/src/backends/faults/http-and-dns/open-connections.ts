// Finds the start of a request in the packets of a connection that was open before its proxy. Pure. Sources: RFC 9293, RFC 9113.

export interface Endpoint {
  /** 4 or 16 bytes. */
  readonly address: Buffer;
  readonly port: number;
}

export interface Segment {
  readonly from: Endpoint;
  readonly to: Endpoint;
  readonly sequence: number;
  readonly acknowledged: number;
  /** It ends a write. */
  readonly isPushed: boolean;
  /** It has SYN, FIN or RST. */
  readonly isControl: boolean;
  readonly payload: Buffer;
}

const [protocolTCP, controlFlags, pushFlag] = [6, 7, 8];

/** Undefined for a packet whose IP header is not followed by a whole TCP header. */
export function parseSegment(packet: Buffer): Segment | undefined {
  const isIPv6 = (packet[0] ?? 0) >> 4 === 6;
  const [protocolAt, fromAt, bytes, tcpAt] = isIPv6 ? [6, 8, 16, 40] : [9, 12, 4, ((packet[0] ?? 0) & 15) * 4];
  const tcp = packet.subarray(tcpAt);
  if (packet[protocolAt] !== protocolTCP || tcp.length < 20) return undefined;
  const endpoint = (at: number, portAt: number): Endpoint => ({ address: packet.subarray(at, at + bytes), port: tcp.readUInt16BE(portAt) });
  return {
    from: endpoint(fromAt, 0),
    to: endpoint(fromAt + bytes, 2),
    sequence: tcp.readUInt32BE(4),
    acknowledged: tcp.readUInt32BE(8),
    isPushed: (tcp.readUInt8(13) & pushFlag) !== 0,
    isControl: (tcp.readUInt8(13) & controlFlags) !== 0,
    payload: tcp.subarray((tcp.readUInt8(12) >> 4) * 4),
  };
}

/** The sequence number that follows it. */
export const endOf = ({ sequence, payload }: Segment): number => (sequence + payload.length) >>> 0;

const [frameHeaderBytes, defaultFrameBytes, grpcPrefixBytes] = [9, 2 ** 14, 5];
const frameTypes = { data: 0, headers: 1, goAway: 7, last: 9 } as const;
/** Peers rarely allow more. */
const frameBytesMax = 2 ** 16;

export const isHTTP1Request = (payload: Buffer): boolean =>
  /^[A-Z-]{3,20} (\/|\*|http:)[!-~]*( HTTP\/1\.[01]\r\n|$)/.test(payload.toString("latin1"));

/** The connections to `port` whose client has sent data more recently than the server, as "CLIENT SERVER". `listing` is of `ss -HtniO`. */
export function findClientsTurns(listing: string, port: number): string[] {
  return listing.split("\n").flatMap((line) => {
    const [, , , local = "", peer = ""] = line.replace(/\[::ffff:([\d.]+)\]/g, "$1").split(/\s+/);
    const [sentMs = 0, receivedMs = 0] = ["snd", "rcv"].map((way) => Number(new RegExp(` last${way}:(\\d+)`).exec(line)?.[1] ?? 0));
    if (local.endsWith(`:${port}`)) return receivedMs < sentMs ? `${peer} ${local}` : [];
    return peer.endsWith(`:${port}`) && sentMs < receivedMs ? `${local} ${peer}` : [];
  });
}

/** The stream that the first HEADERS frame opens, if the payload starts with HTTP/2 frames. */
export function openedStream(payload: Buffer): number | undefined {
  for (let at = 0; at + frameHeaderBytes <= payload.length; at += frameHeaderBytes + payload.readUIntBE(at, 3)) {
    const [bytes, type, stream] = [payload.readUIntBE(at, 3), payload.readUInt8(at + 3), payload.readInt32BE(at + 5)];
    if (bytes > frameBytesMax || type > frameTypes.last || stream < 0 || (stream > 0 && stream % 2 === 0)) return undefined;
    if (type === frameTypes.headers) return stream > 0 && bytes > 0 ? stream : undefined;
  }
  return undefined;
}

/** Whether the first data of `stream` begin as a gRPC message does: with a flag for compression, and a length that fits the frame. */
export function isGRPCCall(payload: Buffer, stream: number): boolean {
  for (let at = 0; at + frameHeaderBytes + grpcPrefixBytes <= payload.length; at += frameHeaderBytes + payload.readUIntBE(at, 3)) {
    if (payload[at + 3] !== frameTypes.data || payload.readUInt32BE(at + 5) !== stream) continue;
    const [frameBytes, messageBytes] = [payload.readUIntBE(at, 3), grpcPrefixBytes + payload.readUInt32BE(at + frameHeaderBytes + 1)];
    const isSplit = frameBytes >= defaultFrameBytes && messageBytes > frameBytes;
    return payload.readUInt8(at + frameHeaderBytes) <= 1 && (messageBytes === frameBytes || isSplit);
  }
  return false;
}

/** A GOAWAY before it refuses no stream, as in a server's graceful shutdown. */
export const beyondAllStreams = 2 ** 31 + 1;

/** Tells a client that the server has not seen `stream` or any later one, so that it sends them again on a new connection. */
export function goAwayBefore(stream: number): Buffer {
  const frame = Buffer.alloc(frameHeaderBytes + 8);
  frame.writeUIntBE(8, 0, 3);
  frame.writeUInt8(frameTypes.goAway, 3);
  frame.writeUInt32BE(Math.max(0, stream - 2), frameHeaderBytes);
  return frame;
}

/** The frames of the connection itself, and of the streams before `stream`. */
export async function* framesBefore(stream: number, chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let unread: Buffer = Buffer.alloc(0);
  for await (const chunk of chunks) {
    unread = Buffer.concat([unread, chunk]);
    while (unread.length >= frameHeaderBytes && unread.length >= frameHeaderBytes + unread.readUIntBE(0, 3)) {
      const frame = unread.subarray(0, frameHeaderBytes + unread.readUIntBE(0, 3));
      unread = unread.subarray(frame.length);
      if (frame.readUInt32BE(5) < stream) yield frame;
    }
  }
}
