// Believes a front proxy that says in headers for whom it asks.
//
// FP1. Only who shows a certificate of the front proxies' own authority is believed; to everybody else the headers mean nothing.
// Source: k8s.io/apiserver pkg/authentication/request/headerrequest/requestheader.go.

import { X509Certificate } from "node:crypto";
import type { Clock } from "@lenj/base";
import { percentDecode } from "../../core/request-info.js";
import type { Authenticator, ClientCertificate, RequestHeaders } from "../ports.js";
import type { Authorities } from "./authorities.js";
import { authenticatedGroups } from "./groups.js";

export interface FrontProxyOptions {
  /** The current ones. */
  readonly authorities: () => Authorities | undefined;
  /** Common names; empty: any. */
  readonly names: readonly string[];
  readonly usernameHeaders: readonly string[];
  readonly groupHeaders: readonly string[];
  readonly uidHeaders: readonly string[];
  readonly extraHeaderPrefixes: readonly string[];
  readonly clock: Clock;
}

const clientUsage = "1.3.6.1.5.5.7.3.2";

export function frontProxyAuthenticator(options: FrontProxyOptions): Authenticator {
  return {
    authenticate: ({ clientCertificate, headers }) => {
      const [username] = valuesOf(headers, options.usernameHeaders);
      if (username === undefined || clientCertificate === undefined) return { outcome: "none" };
      if (!isProxy(clientCertificate, options)) return { outcome: "none" };
      const [uid] = valuesOf(headers, options.uidHeaders);
      const extra = extraOf(headers, options.extraHeaderPrefixes);
      return {
        outcome: "authenticated",
        user: {
          username,
          groups: authenticatedGroups(username, valuesOf(headers, options.groupHeaders)),
          ...(uid !== undefined && { uid }),
          ...(Object.keys(extra).length > 0 && { extra }),
        },
      };
    },
  };
}

function isProxy(certificate: ClientCertificate, options: FrontProxyOptions): boolean {
  const { raw, commonName } = certificate;
  if (options.names.length > 0 && !options.names.includes(commonName)) return false;
  const shown = new X509Certificate(raw);
  const nowMs = options.clock.wallMs();
  return (
    Date.parse(shown.validFrom) <= nowMs &&
    nowMs <= Date.parse(shown.validTo) &&
    (shown.keyUsage === undefined || shown.keyUsage.includes(clientUsage)) &&
    options.authorities()?.haveIssued(certificate) === true
  );
}

function valuesOf(headers: RequestHeaders, names: readonly string[]): string[] {
  return names.flatMap((name) => headers.get(name.toLowerCase()) ?? []).filter((value) => value !== "");
}

function extraOf(headers: RequestHeaders, prefixes: readonly string[]): Record<string, readonly string[]> {
  const extra: Record<string, string[]> = {};
  for (const prefix of prefixes.map((each) => each.toLowerCase()))
    for (const [name, values] of headers) {
      if (!name.startsWith(prefix)) continue;
      const key = percentDecode(name.slice(prefix.length));
      extra[key] = [...(extra[key] ?? []), ...values];
    }
  return extra;
}
