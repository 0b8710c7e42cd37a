// The certificate that the other side of a TLS connection showed. Node.js parses it each time that it is asked for, which costs more than
// most requests, so it is read once a connection.
import { TLSSocket } from "node:tls";
import type { ClientCertificate } from "../auth/ports.js";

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
  const certificate = socket.getPeerCertificate();
  if (certificate?.raw === undefined) return undefined;
  return {
    verified: socket.authorized,
    ...namesOf(certificate.subject),
    raw: certificate.raw,
    expiresMs: Date.parse(certificate.valid_to),
  };
}

export function namesOf(subject: object): Pick<ClientCertificate, "commonName" | "organizations"> {
  const { CN, O } = subject as { CN?: string | string[]; O?: string | string[] };
  return { commonName: (Array.isArray(CN) ? CN[0] : CN) ?? "", organizations: O === undefined ? [] : Array.isArray(O) ? O : [O] };
}
