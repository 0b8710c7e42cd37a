// From a query and what is answered to it to the message that goes back. Pure.
//
// D1. What does not fit what the client takes is left out and the answer marked as cut; the client may ask again over TCP.
import packet, { type DecodedPacket } from "dns-packet";
import { encodeMessage, type WireRecord } from "./encode-message.js";

export type Transport = "udp" | "tcp";

export type ResponseCode = "NOERROR" | "NXDOMAIN" | "REFUSED" | "SERVFAIL" | "NOTIMP" | "FORMERR" | "BADVERS";

export interface Reply {
  readonly rcode: ResponseCode;
  /** Whether this server itself is the source; by default it is for all but refusals. Only the others say that recursion is available. */
  readonly isAuthoritative?: boolean;
  /** Rewrites and aliases led in a circle. */
  readonly isLoop?: boolean;
  readonly answers?: readonly WireRecord[];
  readonly authorities?: readonly WireRecord[];
  readonly additionals?: readonly WireRecord[];
}

const rcodes: Readonly<Record<ResponseCode, number>> = {
  NOERROR: 0,
  FORMERR: 1,
  SERVFAIL: 2,
  NXDOMAIN: 3,
  NOTIMP: 4,
  REFUSED: 5,
  BADVERS: 16,
};
const sourceless: ReadonlySet<ResponseCode> = new Set(["REFUSED", "SERVFAIL", "NOTIMP", "FORMERR", "BADVERS"]);
/** RFC 1035 §2.3.4: what a client takes that says nothing else. */
const plainUDPBytes = 512;
/** The most that a UDP datagram holds. */
const udpBytesMax = 65_507;
const tcpBytesMax = 65_535;

/** What a query has that needs no looking up: undefined when it is to be answered. */
export function refuseQuery(query: DecodedPacket): Reply | undefined {
  const [question] = query.questions ?? [];
  const { opcode } = query as { opcode?: string };
  if (opcode !== undefined && opcode !== "QUERY") return { rcode: "NOTIMP" };
  if (question === undefined || query.questions?.length !== 1) return { rcode: "FORMERR" };
  if ((ednsOf(query)?.ednsVersion ?? 0) !== 0) return { rcode: "BADVERS" };
  return question.class === undefined || question.class === "IN" || question.class === "ANY" ? undefined : { rcode: "REFUSED" };
}

export function encodeReply(query: DecodedPacket, reply: Reply, transport: Transport): Buffer {
  const edns = ednsOf(query);
  const rcode = rcodes[reply.rcode];
  const limit = Math.min(Math.max(edns?.udpPayloadSize ?? plainUDPBytes, plainUDPBytes), udpBytesMax);
  return encodeMessage(
    {
      id: query.id ?? 0,
      flags:
        ((reply.isAuthoritative ?? !sourceless.has(reply.rcode)) ? packet.AUTHORITATIVE_ANSWER : 0) |
        ((query.flags ?? 0) & packet.RECURSION_DESIRED) |
        (reply.isAuthoritative === false ? packet.RECURSION_AVAILABLE : 0) |
        (rcode & 0xf),
      questions: query.questions ?? [],
      answers: reply.answers ?? [],
      authorities: reply.authorities ?? [],
      additionals: reply.additionals ?? [],
      edns: edns === undefined ? undefined : { udpPayloadSize: edns.udpPayloadSize, extendedRcode: rcode >> 4, dnssecOK: edns.flag_do },
    },
    transport === "udp" ? limit : tcpBytesMax,
  );
}

function ednsOf(query: DecodedPacket): packet.OptAnswer | undefined {
  return (query.additionals ?? []).find((record) => record.type === "OPT");
}
