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
/** Of sequence numbers, which wrap around. */
export const isAfter = (one: number, other: number): boolean => ((one - other) | 0) > 0;

const [frameHeaderBytes, defaultFrameBytes, grpcPrefixBytes] = [9, 2 ** 14, 5];
const frameTypes = { data: 0, headers: 1, settings: 4, ping: 6, goAway: 7, windowUpdate: 8, last: 9 } as const;
/** All that are defined. */
const frameFlags = 0x2d;
/** Peers rarely allow more. */
const frameBytesMax = 2 ** 16;
const tailSegmentsMax = 64;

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

/** The types that belong to the connection. WINDOW_UPDATE may belong to either, and the rest belong to a stream. */
const connectionFrames: readonly number[] = [frameTypes.settings, frameTypes.ping, frameTypes.goAway];

/** A body, for example one of zeros, must not pass for frames. */
function isFrameHeader(bytes: Buffer, at: number): boolean {
  const [length, type, stream] = [bytes.readUIntBE(at, 3), bytes.readUInt8(at + 3), bytes.readInt32BE(at + 5)];
  if (length > frameBytesMax || type > frameTypes.last || (bytes.readUInt8(at + 4) & ~frameFlags) !== 0) return false;
  if (type === frameTypes.windowUpdate) return length === 4;
  return connectionFrames.includes(type) ? stream === 0 : stream % 2 === 1;
}

/** The end of what one side has sent: its latest segments in order, and enough of them to hold a frame. */
export function extendTail(tail: readonly Segment[], segment: Segment): readonly Segment[] {
  const last = tail.at(-1);
  if (last !== undefined && !isAfter(endOf(segment), endOf(last))) return tail;
  const earlier = last !== undefined && endOf(last) === segment.sequence ? tail.slice(-tailSegmentsMax) : [];
  return [...earlier.filter((one) => isAfter(endOf(one) + frameBytesMax + frameHeaderBytes, endOf(segment))), segment];
}

/** TCP also pushes in the middle of a frame, where no other can be inserted. */
export function endsWithFrame(tail: readonly Segment[]): boolean {
  const bytes = Buffer.concat(tail.map(({ payload }) => payload));
  for (let length = 0, at = bytes.length - frameHeaderBytes; at >= 0; length++, at--)
    if (bytes.readUIntBE(at, 3) === length && isFrameHeader(bytes, at)) return true;
  return false;
}

/** The stream that the first HEADERS frame opens, if the payload starts with HTTP/2 frames. */
export function openedStream(payload: Buffer): number | undefined {
  for (let at = 0; at + frameHeaderBytes <= payload.length; at += frameHeaderBytes + payload.readUIntBE(at, 3)) {
    const [bytes, type, stream] = [payload.readUIntBE(at, 3), payload.readUInt8(at + 3), payload.readInt32BE(at + 5)];
    if (!isFrameHeader(payload, at)) return undefined;
    if (type === frameTypes.headers) return bytes > 0 ? stream : undefined;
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
