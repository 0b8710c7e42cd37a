// ctnetlink messages that list and delete conntrack entries. Pure.
// Source: linux/netfilter/nfnetlink_conntrack.h, linux/netfilter/nfnetlink.h, netlink(7).
import type { IPFamily } from "@lenj/base";

const subsystem = 1 << 8;
const getMessage = subsystem | 1;
const deleteMessage = subsystem | 2;
const requestFlag = 1;
const replyFlag = 4;
const allFlag = 0x300;
const errorMessage = 2;
const doneMessage = 3;
const headerBytes = 16;
/** Header of a message of netfilter: family, version, number of a resource. */
const familyBytes = 4;
const families: Readonly<Record<IPFamily, number>> = { IPv4: 2, IPv6: 10 };
const protocols: Readonly<Record<number, "tcp" | "udp">> = { 6: "tcp", 17: "udp" };
const tcpSynSent = 1;

/** One that a client began. */
export interface Flow {
  readonly protocol: "tcp" | "udp";
  /** Where the client meant to go. */
  readonly serviceIP: string;
  readonly servicePort: number;
  /** Where its packets go. */
  readonly endpointIP: string;
  readonly endpointPort: number;
  /** By which the kernel knows it. */
  readonly tuple: Uint8Array;
}

export function encodeFlowRequest(family: IPFamily): Uint8Array {
  return message(getMessage, requestFlag | allFlag, family, []);
}

export function encodeForget(family: IPFamily, { tuple }: Pick<Flow, "tuple">): Uint8Array {
  return message(deleteMessage, requestFlag | replyFlag, family, tuple);
}

/** The `tuple` of a TCP connection. Either direction finds its entry. */
export function tcpTupleOf(...ends: readonly { readonly address: Uint8Array; readonly port: number }[]): Uint8Array {
  const attribute = (type: number, content: readonly number[]): number[] => [
    ...attributeHeader(content.length, type),
    ...content,
    ...new Uint8Array(aligned(content.length) - content.length),
  ];
  const addresses = ends.flatMap(({ address }, at) => attribute((address.length === 4 ? 1 : 3) + at, [...address]));
  const ports = [...attribute(1, [6]), ...ends.flatMap(({ port }, at) => attribute(2 + at, [port >> 8, port & 255]))];
  return Uint8Array.from(attribute(1 | nestedFlag, [...attribute(1 | nestedFlag, addresses), ...attribute(2 | nestedFlag, ports)]));
}

export interface FlowReply {
  /** Those that may be dead ends: established TCP connections end by themselves and may still be drained. */
  readonly flows: Flow[];
  /** Bytes that were whole messages. */
  readonly readBytes: number;
  /** "done": that was all of them; a number: the kernel refused with this error. */
  readonly end: "done" | number | undefined;
}

export function decodeFlows(bytes: Uint8Array): FlowReply {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const flows: Flow[] = [];
  let at = 0;
  while (at + headerBytes <= bytes.length) {
    const length = view.getUint32(at, true);
    if (length < headerBytes || at + length > bytes.length) break;
    const type = view.getUint16(at + 4, true);
    if (type === errorMessage) return { flows, readBytes: at + length, end: -view.getInt32(at + headerBytes, true) };
    if (type === doneMessage) return { flows, readBytes: at + length, end: "done" };
    const flow = decodeFlow(bytes.subarray(at + headerBytes + familyBytes, at + length));
    if (flow !== undefined) flows.push(flow);
    at += aligned(length);
  }
  return { flows, readBytes: Math.min(at, bytes.length), end: undefined };
}

// Attributes: 1 the original direction, 2 the reply direction, 4 the protocol's state.
function decodeFlow(bytes: Uint8Array): Flow | undefined {
  const attributes = attributesOf(bytes);
  const [asked, answered] = [decodeTuple(attributes.get(1)), decodeTuple(attributes.get(2))];
  const protocol = protocols[asked?.protocol ?? 0];
  if (asked === undefined || answered === undefined || protocol === undefined) return undefined;
  const state = attributesOf(attributesOf(attributes.get(4)).get(1)).get(1)?.[0];
  if (protocol === "tcp" && state !== tcpSynSent) return undefined;
  const tuple = (attributes.get(1) as Uint8Array).slice();
  return {
    protocol,
    serviceIP: asked.destination,
    servicePort: asked.destinationPort,
    endpointIP: answered.source,
    endpointPort: answered.sourcePort,
    tuple: Uint8Array.from([...attributeHeader(tuple.length, 1 | nestedFlag), ...tuple]),
  };
}

interface Tuple {
  readonly protocol: number;
  readonly source: string;
  readonly destination: string;
  readonly sourcePort: number;
  readonly destinationPort: number;
}

// 1 the addresses (from, to; of IPv6 as 3 and 4), 2 the protocol with its ports.
function decodeTuple(bytes: Uint8Array | undefined): Tuple | undefined {
  const parts = attributesOf(bytes);
  const addresses = attributesOf(parts.get(1));
  const ports = attributesOf(parts.get(2));
  const [source, destination] = [addresses.get(1) ?? addresses.get(3), addresses.get(2) ?? addresses.get(4)];
  if (source === undefined || destination === undefined) return undefined;
  const port = (which: number): number => ((ports.get(which)?.[0] ?? 0) << 8) | (ports.get(which)?.[1] ?? 0);
  return {
    protocol: ports.get(1)?.[0] ?? 0,
    source: formatIP(source),
    destination: formatIP(destination),
    sourcePort: port(2),
    destinationPort: port(3),
  };
}

/** As Services and endpoints write them. */
function formatIP(bytes: Uint8Array): string {
  if (bytes.length === 4) return bytes.join(".");
  const words = Array.from({ length: 8 }, (_, place) => (((bytes[place * 2] ?? 0) << 8) | (bytes[place * 2 + 1] ?? 0)).toString(16));
  return new URL(`http://[${words.join(":")}]`).hostname.slice(1, -1);
}

const nestedFlag = 0x8000;

export function attributesOf(bytes: Uint8Array | undefined): Map<number, Uint8Array> {
  const found = new Map<number, Uint8Array>();
  if (bytes === undefined) return found;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  for (let at = 0; at + 4 <= bytes.length;) {
    const length = view.getUint16(at, true);
    if (length < 4) break;
    found.set(view.getUint16(at + 2, true) & 0x3fff, bytes.subarray(at + 4, at + length));
    at += aligned(length);
  }
  return found;
}

function attributeHeader(contentBytes: number, type: number): Uint8Array {
  return new Uint8Array(Uint16Array.of(contentBytes + 4, type).buffer);
}

function message(type: number, flags: number, family: IPFamily, content: ArrayLike<number>): Uint8Array {
  const bytes = new Uint8Array(headerBytes + familyBytes + content.length);
  const view = new DataView(bytes.buffer);
  view.setUint32(0, bytes.length, true);
  view.setUint16(4, type, true);
  view.setUint16(6, flags, true);
  bytes[headerBytes] = families[family];
  bytes.set(content, headerBytes + familyBytes);
  return bytes;
}

const aligned = (length: number): number => Math.ceil(length / 4) * 4;
