// Answers whose names, or whose aliases' targets, are outside of the cluster.
import type { Answer } from "../core/answers.js";
import type { WireRecord } from "../core/encode-message.js";
import type { Reply, ResponseCode } from "../core/respond.js";
import type { Query } from "./dns-server.js";
import type { Forwarder } from "./forwarder.js";

const passedCodes: Readonly<Record<string, ResponseCode>> = { NOERROR: "NOERROR", NXDOMAIN: "NXDOMAIN" };

/**
 * `found` holds the aliases that led to `outside`; without any the question itself goes on as it came. Where there is nobody to
 * ask the name does not exist: resolvers wait for servers that refuse.
 */
export async function answerFromOutside(
  query: Query,
  found: Answer,
  outside: string,
  forwarder: Forwarder | undefined,
): Promise<Reply | Buffer> {
  if (forwarder === undefined) return { rcode: "NXDOMAIN", isAuthoritative: false, answers: found.answers };
  if (found.answers.length === 0) return forwarder.forward(query.message, query.transport);
  const answer = await forwarder.lookUp({ name: outside, type: query.type });
  const rcode = passedCodes[(answer as unknown as { rcode: string }).rcode];
  if (rcode === undefined) return { rcode: "SERVFAIL" };
  return { rcode, isAuthoritative: false, answers: [...found.answers, ...((answer.answers ?? []) as readonly WireRecord[])] };
}
