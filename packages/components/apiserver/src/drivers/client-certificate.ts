// The certificate that the other side of a TLS connection showed. Node.js parses it each time that it is asked for, which costs more than
// most requests, so it is read once a connection.
import { TLSSocket } from "node:tls";
import type { ClientCertificate } from "../auth/ports.js";

/** Kubernetes' own attribute of a subject. */
const uidAttribute = "1.3.6.1.4.1.57683.2";
const known = new WeakMap<object, ClientCertificate | "none">();

/** Undefined when it showed none, and for what is no TLS connection. */
export function certificateOf(socket: unknown): ClientCertificate | undefined {
  // An HTTP/2 session hands out a proxy of its socket, always the same one, which passes the check.
  if (!(socket instanceof TLSSocket)) return undefined;
  const read = known.get(socket) ?? readCertificate(socket) ?? "none";
  known.set(socket, read);
  return read === "none" ? undefined : read;
}

/** One that nobody vouches for does not count as none: its sender would be taken for anonymous. */
function readCertificate(socket: TLSSocket): ClientCertificate | undefined {
  const certificate = socket.getPeerCertificate(true);
  if (certificate?.raw === undefined) return undefined;
  const chain = new Set([certificate]);
  // A root is its own issuer.
  for (const { issuerCertificate } of chain) if (issuerCertificate !== undefined) chain.add(issuerCertificate);
  return {
    verified: socket.authorized,
    ...namesOf(certificate.subject),
    raw: certificate.raw,
    issuers: [...chain].slice(1).map(({ raw }) => raw),
    uids: [(certificate.subject as unknown as Record<string, string | string[]> | undefined)?.[uidAttribute] ?? []].flat(),
    expiresMs: Date.parse(certificate.valid_to),
  };
}

export function namesOf(subject: object): Pick<ClientCertificate, "commonName" | "organizations"> {
  const { CN, O } = subject as { CN?: string | string[]; O?: string | string[] };
  return { commonName: (Array.isArray(CN) ? CN[0] : CN) ?? "", organizations: O === undefined ? [] : Array.isArray(O) ? O : [O] };
}
