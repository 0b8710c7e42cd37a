// Connections to registries, using the host's proxy settings and CA certificates.
//
// Source: Go's net/http ProxyFromEnvironment and crypto/x509, whose rules operators know from docker and containerd.
import { lookup } from "node:dns";
import { existsSync, readFileSync } from "node:fs";
import { isIP, type LookupFunction } from "node:net";
import nodeTLS, { createSecureContext, rootCertificates } from "node:tls";
import { attempt, defined, isInRange, slowHandshakes, tlsPeerOf } from "@lenj/base";
import type { Dispatcher } from "undici";
import loadUndici from "./http-library.cjs";

type Environment = Readonly<Record<string, string | undefined>>;

/** Where distributions keep their authorities, the first that is there counts. */
const certificateFiles = [
  "/etc/ssl/certs/ca-certificates.crt",
  "/etc/pki/tls/certs/ca-bundle.crt",
  "/etc/ssl/ca-bundle.pem",
  "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
  "/etc/ssl/cert.pem",
];

/** The host's CA certificates as PEM, or those of Node.js if the host has none; and those of NODE_EXTRA_CA_CERTS. */
export function systemAuthorities(environment: Environment = process.env): readonly string[] {
  const [named, extra] = [environment["SSL_CERT_FILE"], environment["NODE_EXTRA_CA_CERTS"]];
  const file = named || certificateFiles.find((path) => existsSync(path));
  return [
    ...(file === undefined ? rootCertificates : [readFileSync(file, "utf8")]),
    ...(named ? [] : storedAuthorities()),
    // Node.js has warned at its start if it cannot read the file.
    ...((extra ? attempt(() => [readFileSync(extra, "utf8")]) : undefined) ?? []),
  ];
}

/** The certificate store of Windows or the keychain of macOS, which Node.js reads since 22.15. On Linux it would read the same files again. */
function storedAuthorities(): readonly string[] {
  const { getCACertificates } = nodeTLS as { getCACertificates?: (type: "system") => string[] };
  return process.platform === "linux" ? [] : (getCACertificates?.("system") ?? []);
}

/** The proxy for a URL, as HTTPS_PROXY, HTTP_PROXY and NO_PROXY, in capitals or not, say; undefined: none. */
export function proxyFor(url: URL, environment: Environment = process.env): string | undefined {
  const read = (name: string): string => environment[name] || environment[name.toLowerCase()] || "";
  const variable = url.protocol === "https:" ? "HTTPS_PROXY" : "HTTP_PROXY";
  const proxy = read(variable).trim();
  if (proxy === "" || isExempt(url, read("NO_PROXY"))) return undefined;
  // The proxy resolves names with either SOCKS scheme, as in Go.
  const uri = proxy.includes("://") ? proxy.replace(/^socks5h:/i, "socks5:") : `http://${proxy}`;
  // The value may hold a password, so it is not quoted.
  if (!/^(https?|socks5):\/\/[^?#]+$/i.test(uri) || /%(?![0-9a-f]{2})/i.test(uri) || !URL.canParse(uri))
    throw new Error(`${variable} must be an http, https or socks5 URL. Percent-encode special characters of a password, such as %25 for %`);
  return uri;
}

const isCIDR = (text: string): boolean => /.\/\d+$/.test(text);
const hostnameOf = (url: URL): string => url.hostname.replace(/^\[|\]$/g, "");

export function isLoopback(url: URL): boolean {
  const host = hostnameOf(url);
  return host === "localhost" || host.endsWith(".localhost") || host === "::1" || isInRange(host, "127.0.0.0/8");
}

/** Whether `registry` ("host[:port]") is in a list like docker's insecure-registries: by name, or by a CIDR that contains its IP address. */
export function isListed(registry: string, list: readonly string[]): boolean {
  return list.some((entry) => {
    const name = entry.replace(/^https?:\/\/|\/$/g, "").toLowerCase();
    return isCIDR(name) ? isInRange(hostnameOf(new URL(`http://${registry}`)), name) : name === registry.toLowerCase();
  });
}

/** Names below localhost are loopback addresses (RFC 6761), but not every resolver knows that. */
const lookupHost: LookupFunction = (name, options, done) => lookup(name.endsWith(".localhost") ? "localhost" : name, options, done);

function isExempt(url: URL, exceptions: string): boolean {
  if (isLoopback(url)) return true;
  const host = hostnameOf(url);
  const port = url.port || (url.protocol === "https:" ? "443" : "80");
  return exceptions
    .split(",")
    .map((text) => text.trim().toLowerCase())
    .filter((text) => text !== "")
    .some((exception) => {
      if (exception === "*") return true;
      if (isCIDR(exception)) return isInRange(host, exception);
      const [, name = "", wantedPort] = /^\[?(.*?)\]?(?::(\d+))?$/.exec(isIP(exception) === 6 ? `[${exception}]` : exception) ?? [];
      if (wantedPort !== undefined && wantedPort !== port) return false;
      const domain = name.replace(/^\*?\./, "");
      return (host === domain && !/^\*?\./.test(name)) || host.endsWith(`.${domain}`);
    });
}

export interface RegistryTLS {
  readonly client?: { readonly cert: string; readonly key: string } | undefined;
  /** The server's certificate is not verified. */
  readonly isInsecure?: boolean;
}

/** For the TCP and TLS handshakes together. Go's default is the same for TCP alone. */
const connecting = { ...slowHandshakes, timeout: 30_000 };

/** Undefined for an HTTP proxy. The library does not decode a SOCKS URL's credentials, and would speak TLS if it got `proxyTls`. */
function socksOptionsOf(proxy: string): object | undefined {
  const { protocol, username, password } = new URL(proxy);
  return protocol === "socks5:" ? { username: decodeURIComponent(username), password: decodeURIComponent(password) } : undefined;
}

/** Connections of one pull. `authority` is the registry's own CA, PEM, trusted in addition to the host's CAs. */
export class RegistryConnections {
  readonly #plain: Dispatcher;
  /** By the proxy that they go through, and the server name if that is fixed. */
  readonly #agents = new Map<string, Dispatcher>();
  /** Selects the proxy for each request, because a redirect may lead to a host with another one. */
  readonly dispatcher: Dispatcher;

  constructor(
    private readonly authority: string | undefined,
    private readonly environment: Environment = process.env,
    private readonly tls: RegistryTLS = {},
    private readonly lookup: LookupFunction = lookupHost,
  ) {
    this.#plain = new (loadUndici().Agent)({ connect: { lookup, ...connecting } });
    this.dispatcher = this.#plain.compose((dispatch) => (options, handler) => {
      const url = new URL(options.origin ?? "");
      const proxy = proxyFor(url, environment);
      if (proxy === undefined && url.protocol === "http:") return dispatch(options, handler);
      return this.#agent(proxy ?? "", url.host).dispatch(options, handler);
    });
  }

  async close(): Promise<void> {
    await Promise.all([this.#plain, ...this.#agents.values()].map((agent) => agent.destroy()));
  }

  #agent(proxy: string, host: string): Dispatcher {
    const socks = proxy === "" ? undefined : socksOptionsOf(proxy);
    // Through SOCKS, the library would send an address as the server name, which Node.js refuses.
    const { serverName: servername, checkServerIdentity } = socks === undefined ? {} : tlsPeerOf(host);
    const key = `${proxy} ${servername}`;
    const known = this.#agents.get(key);
    if (known !== undefined) return known;
    // Loaded lazily: reading the host's CAs takes a sixth of a second, and a lab's mirror needs none.
    const { authority, environment } = this;
    const { client, isInsecure = false } = this.tls;
    const secureContext = createSecureContext({
      ca: isInsecure && proxy === "" ? [] : [...systemAuthorities(environment), ...(authority === undefined ? [] : [authority])],
      ...client,
    });
    const proxyTls = { secureContext, ...connecting };
    const tls = { ...proxyTls, rejectUnauthorized: !isInsecure, lookup: this.lookup, ...defined({ servername, checkServerIdentity }) };
    const { Agent, ProxyAgent } = loadUndici();
    // Tunnels are for HTTPS; many proxies refuse them for plain HTTP.
    const agent =
      proxy === ""
        ? new Agent({ connect: tls })
        : new ProxyAgent({ uri: proxy, requestTls: tls, proxyTunnel: false, ...(socks ?? { proxyTls }) });
    this.#agents.set(key, agent);
    return agent;
  }
}
