// The port through which the API server reaches kubelets, pods and extension servers.
import type { Exchange, UpgradeRequest } from "../rest/exchange.js";

type Headers = Record<string, string | string[]>;

export interface Relay {
  /** Forwards a request, and streams the response back. */
  request(exchange: Exchange, target: RelayTarget, options: RelayOptions): Promise<void>;
  /** Forwards a connection that switches protocols. */
  upgrade(client: UpgradeRequest, target: RelayTarget, headers: Headers): Promise<void>;
  /** Sends a GET request of the API server's own. */
  get(
    target: RelayTarget,
    options: { readonly headers: Headers; readonly signal: AbortSignal },
  ): Promise<{ readonly code: number; readonly text: string }>;
  /** An IP address resolves to itself. */
  resolveHost(host: string): Promise<readonly string[]>;
}

/** Browsers cannot send an Authorization header: the token comes as a protocol, which is not one to answer with. */
export const bearerProtocolPrefix = "base64url.bearer.authorization.k8s.io.";

export interface RelayTarget {
  readonly scheme: "http" | "https";
  readonly host: string;
  readonly port: number;
  /** With the query. */
  readonly path: string;
  readonly tls?:
    | {
        readonly cert?: string | undefined;
        readonly key?: string | undefined;
        readonly ca?: string | undefined;
        readonly isVerified: boolean;
        /** Whom the certificate has to name, where that is not the host. */
        readonly servername?: string | undefined;
      }
    | undefined;
  readonly connectTimeoutMs: number;
}

/** Headers about this hop or about who the client is; they do not travel. */
export const hopHeaders = new Set([
  "connection",
  "keep-alive",
  "proxy-authenticate",
  "proxy-authorization",
  "te",
  "trailer",
  "transfer-encoding",
  "upgrade",
  "http2-settings",
  "authorization",
  "host",
]);

export function forwardedHeaders(
  headers: Readonly<Record<string, string | string[] | undefined>>,
  remoteAddress: string,
  isDropped: (name: string) => boolean = () => false,
): Record<string, string | string[]> {
  const kept: Record<string, string | string[]> = {};
  for (const [name, value] of Object.entries(headers)) {
    if (value === undefined || hopHeaders.has(name) || name.startsWith(":") || name.startsWith("impersonate-") || isDropped(name)) continue;
    kept[name] = value;
  }
  const before = kept["x-forwarded-for"];
  if (remoteAddress !== "") kept["x-forwarded-for"] = before === undefined ? remoteAddress : `${String(before)}, ${remoteAddress}`;
  return kept;
}

export interface RelayOptions {
  readonly signal: AbortSignal;
  /** Makes an error of an answer that tells one; without it such an answer is passed on like any other. */
  readonly refusal?: (code: number, body: string) => Error;
  /** A redirect becomes 502: the client would follow it with its credentials. */
  readonly refusesRedirects?: boolean;
  /** Makes the error for a target that cannot be reached. Default: 503. */
  readonly unreachable?: (target: RelayTarget, why: string) => Error;
  /** The answer is a page for people: its links have to lead through this server. The prefix they need. */
  readonly pagePrefix?: string;
  /** Headers of the client that do not travel, beside those of the hop. */
  readonly dropped?: (name: string) => boolean;
  /** Sent in place of the client's own of these names. */
  readonly headers?: Readonly<Record<string, string | string[]>>;
}
