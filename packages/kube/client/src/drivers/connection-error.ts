// Why no answer came, in the words that Kubernetes' own programs use and users search for.

const causes: readonly (readonly [pattern: RegExp, text: string])[] = [
  [
    /self[- ]signed certificate|unable to verify the first certificate|unable to get (local )?issuer certificate|UNABLE_TO_VERIFY_LEAF|DEPTH_ZERO/i,
    "tls: failed to verify certificate: x509: certificate signed by unknown authority",
  ],
  [
    /certificate has expired|CERT_HAS_EXPIRED|certificate is not yet valid/i,
    "tls: failed to verify certificate: x509: certificate has expired or is not yet valid",
  ],
  [/ECONNREFUSED/, "connection refused"],
  [/ENOTFOUND|EAI_AGAIN/, "no such host"],
  [/EHOSTUNREACH/, "no route to host"],
  [/ENETUNREACH/, "network is unreachable"],
  [/ECONNRESET/, "connection reset by peer"],
  [/ETIMEDOUT/, "i/o timeout"],
  [/wrong version number|packet length too long/i, "tls: first record does not look like a TLS handshake"],
];

/** "dial tcp 127.0.0.1:1: connect: connection refused"; what is not known is told as it is. */
export function describeConnectionError(error: unknown): string {
  const { message, code = "" } = error instanceof Error ? (error as NodeJS.ErrnoException) : { message: String(error) };
  // Of a name with several addresses each has failed, and only the parts say why.
  const parts = error instanceof AggregateError ? error.errors.map((part) => (part as Error).message) : [];
  const text = [message, code, ...parts].join(" ");
  const known = causes.find(([pattern]) => pattern.test(text));
  if (known === undefined) return message;
  const address = /(?:ECONNREFUSED|EHOSTUNREACH|ENETUNREACH|ETIMEDOUT) ([0-9a-fA-F.:]+:\d+)/.exec(text)?.[1];
  return address === undefined ? known[1] : `dial tcp ${address}: connect: ${known[1]}`;
}
