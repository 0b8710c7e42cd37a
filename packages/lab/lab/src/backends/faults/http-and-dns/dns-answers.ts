// What DNS faults do with a query. Pure.

import type { Random } from "@lenj/base";
import { attempt } from "@lenj/base";
import type { DNSFaultParameters } from "@lenj/faults";
import { findDNSFault, randomAddress } from "@lenj/faults/effects/dns";
import packet, { type Answer, type Packet } from "dns-packet";

const responseCodes = { error: 2, nxdomain: 3, random: 0 } as const;

/** Undefined: the query is forwarded. Without a response, it is dropped. */
export function planAnswer<T extends DNSFaultParameters>(
  query: Buffer,
  faults: readonly T[],
  random: Random,
): { fault: T; response?: Buffer } | undefined {
  const { id, flags = 0, questions: [question] = [] } = decode(query);
  if (question === undefined) return undefined;
  const { name, type } = question;
  const fault = findDNSFault(faults, name);
  if (fault === undefined) return undefined;
  const { answer = "error" } = fault;
  if (answer === "timeout") return { fault };
  const answers: Answer[] = [];
  if (answer === "random") {
    if (type !== "A" && type !== "AAAA") return undefined;
    answers.push({ name, type, ttl: 0, data: randomAddress(type, random) });
  }
  const responseFlags = (flags & packet.RECURSION_DESIRED) | packet.RECURSION_AVAILABLE | responseCodes[answer];
  return { fault, response: packet.encode({ type: "response", id, flags: responseFlags, questions: [question], answers }) };
}

/** A malformed query is the real server's to refuse. */
function decode(query: Buffer): Packet {
  return attempt(() => packet.decode(query)) ?? {};
}
