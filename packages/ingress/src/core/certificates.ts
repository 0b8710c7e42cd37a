// Which certificate a client is shown. Pure.
import { isHostMatch } from "./route-table.js";

export interface SecretRef {
  readonly namespace: string;
  readonly name: string;
}

export interface CertificateUse {
  readonly port: number;
  /** As in routes. */
  readonly hostname: string;
  /** Of type kubernetes.io/tls; undefined: our own certificate is shown. */
  readonly secret?: SecretRef;
}

/** The most specific use for a name; undefined: nobody has one for it. */
export function findCertificate(uses: readonly CertificateUse[], port: number, hostname: string): CertificateUse | undefined {
  return uses
    .filter((use) => use.port === port && use.secret !== undefined && isHostMatch(hostname.toLowerCase(), use.hostname, true))
    .sort((a, b) => Number(a.hostname.startsWith("*")) - Number(b.hostname.startsWith("*")) || b.hostname.length - a.hostname.length)[0];
}
