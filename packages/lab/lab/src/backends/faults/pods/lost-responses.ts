// Decides the packets of a tcp-fault: a request passes, and the response that follows it does not. Pure.
//
// L1. Nothing of a response reaches the client before the fault ends.
// L2. Without root, a queue may not change a packet, and the kernel resets only a packet's sender. So the request's acknowledgement is
//     dropped too, and the client gets its reset when it sends the request again.
// L3. On a CNI plugin's bridge, that reset keeps the pod's address in place of the Service's, and the client ignores it. So once the pod's
//     end has been reset too, the client's packets pass, and the pod answers them with a reset.
// Source: RFC 9293.
import type { Random } from "@lenj/base";
import type { FaultParameters } from "@lenj/faults";

const [fin, syn, rst, psh] = [0x01, 0x02, 0x04, 0x08];

/** `reject` answers the packet with a reset. */
type Decision = "accept" | "drop" | "reject";

interface Segment {
  readonly packet: Buffer;
  readonly isIPv6: boolean;
  /** Offsets of the TCP header and of the data. */
  readonly header: number;
  readonly data: number;
}

function parseSegment(packet: Buffer): Segment {
  const isIPv6 = packet.readUInt8(0) >> 4 === 6;
  const header = isIPv6 ? 40 : (packet.readUInt8(0) & 0xf) * 4;
  return { packet, isIPv6, header, data: header + (packet.readUInt8(header + 12) >> 4) * 4 };
}

/** The source's, then the destination's. */
const addressesOf = ({ packet, isIPv6 }: Segment): Buffer => (isIPv6 ? packet.subarray(8, 40) : packet.subarray(12, 20));

export class LostResponses {
  /** By the client's address and port. `sending`: more of the request follows. `reset`: the client was sent its reset. `closed`: the pod too. */
  readonly #connections = new Map<string, "sending" | "awaited" | "cut" | "reset" | "closed">();
  hits = 0;

  constructor(
    private readonly fault: FaultParameters<"tcp-fault">,
    private readonly random: Random,
  ) {}

  /** `content` is an IP packet with TCP. */
  decide(content: Uint8Array, isFromPod: boolean): Decision {
    const { port, after = "", mode = "reset", percent = 100 } = this.fault;
    const segment = parseSegment(Buffer.from(content));
    const { packet, header, data } = segment;
    if (packet.readUInt16BE(header + (isFromPod ? 0 : 2)) !== port) return "accept";
    const addresses = addressesOf(segment);
    const half = addresses.length / 2;
    const client = isFromPod ? addresses.subarray(half) : addresses.subarray(0, half);
    const key = `${client.toString("hex")} ${packet.readUInt16BE(header + (isFromPod ? 2 : 0))}`;
    const [flags, hasData] = [packet.readUInt8(header + 13), packet.length > data];
    if (flags & syn) this.#connections.delete(key);
    const state = this.#connections.get(key);
    if (state === "cut" || state === "reset" || state === "closed") {
      if (mode === "silence") return "drop";
      if (flags & rst || (state === "closed" && !isFromPod)) return "accept"; // L3
      if (isFromPod && state === "cut") return "drop";
      this.#connections.set(key, isFromPod ? "closed" : "reset");
      return "reject";
    }
    if (!isFromPod) {
      const isMatch = (): boolean =>
        packet.toString("utf8", data).toLowerCase().includes(after.toLowerCase()) && this.random.next() * 100 < percent;
      if (hasData && (state !== undefined || isMatch())) this.#connections.set(key, flags & psh ? "awaited" : "sending");
      return "accept";
    }
    if (state === undefined) return "accept";
    if (!hasData) return mode === "reset" && state === "awaited" && !(flags & (fin | rst)) ? "drop" : "accept"; // L2
    this.hits++;
    this.#connections.set(key, "cut");
    return "drop";
  }
}
