// What is served at one address: ports, certificates and routes. Pure.

import { isHostMatch } from "./matching.js";
import type { RouteTable } from "./route-table.js";

export const httpPort = 80;
export const httpsPort = 443;

export type PortProtocol = "HTTP" | "HTTPS";

export interface SecretRef {
  readonly namespace: string;
  readonly name: string;
}

export interface HostAndPort {
  readonly port: number;
  /** As in routes. */
  readonly hostname: string;
}

export interface CertificateUse extends HostAndPort {
  /** Of type kubernetes.io/tls. Several differ in key type. */
  readonly secrets: readonly SecretRef[];
}

export interface Site {
  readonly ports: ReadonlyMap<number, PortProtocol>;
  readonly certificates: readonly CertificateUse[];
  readonly routes: RouteTable;
  /** Set at a Gateway's own address. A request belongs to the most specific listener, and only that listener's routes apply. */
  readonly listeners?: readonly HostAndPort[];
}

/** The most specific entry for a host name; of equal ones the first. */
export function findByHostname<T extends HostAndPort>(entries: readonly T[], port: number, hostname: string): T | undefined {
  return entries
    .filter((entry) => entry.port === port && isHostMatch(hostname, entry.hostname, true))
    .sort((a, b) => Number(b.hostname === hostname) - Number(a.hostname === hostname) || b.hostname.length - a.hostname.length)[0];
}
