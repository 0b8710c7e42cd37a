// What DNS faults do with a query. Pure.
import type { Random } from "@lenj/base";
import type { DNSFaultParameters } from "@lenj/faults";
import packet, { type Answer, type Packet } from "dns-packet";
import { matchesWildcard } from "./wildcard.js";

const responseCodes = { error: 2, nxdomain: 3, random: 0 } as const;
const canonical = (name: string): string => name.trim().toLowerCase().replace(/\.$/, "");

/** The newest fault that matches decides. */
export function planAnswer(query: Buffer, faults: readonly DNSFaultParameters[], random: Random): Buffer | "forward" | "drop" {
  const { id, flags = 0, questions: [question] = [] } = decode(query);
  if (question === undefined) return "forward";
  const { name, type } = question;
  const fault = faults.findLast(({ names = "*" }) => names.split(",").some((one) => matchesWildcard(canonical(one), canonical(name))));
  if (fault === undefined) return "forward";
  const { answer = "error" } = fault;
  if (answer === "timeout") return "drop";
  const answers: Answer[] = [];
  if (answer === "random") {
    if (type !== "A" && type !== "AAAA") return "forward";
    answers.push({ name, type, ttl: 0, data: randomAddress(type, random) });
  }
  const responseFlags = (flags & packet.RECURSION_DESIRED) | packet.RECURSION_AVAILABLE | responseCodes[answer];
  return packet.encode({ type: "response", id, flags: responseFlags, questions: [question], answers });
}

/** From the ranges for benchmarks (RFC 2544, RFC 5180), so that a lab with egress sends nothing to a stranger. */
const randomAddress = (type: "A" | "AAAA", random: Random): string =>
  type === "A" ? `198.${18 + random.below(2)}.${random.bytes(2).join(".")}` : `2001:2::${random.below(0x1_0000).toString(16)}`;

/** A malformed query is the real server's to refuse. */
function decode(query: Buffer): Packet {
  try {
    return packet.decode(query);
  } catch {
    return {};
  }
}
