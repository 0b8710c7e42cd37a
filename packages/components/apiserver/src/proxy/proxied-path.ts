// Paths behind a proxy subresource, and links of the pages there. Source: k8s.io/apimachinery pkg/util/proxy/transport.go.
import { attempt } from "@lenj/base";

export interface ProxiedPath {
  /** Up to and with `/proxy`, as links of a page need it. */
  readonly prefix: string;
  /** What the server behind is asked for; "" when nothing follows `/proxy`. */
  readonly rest: string;
}

/**
 * Splits `path`, percent-encoded as it came, behind the proxy subresource of `name`. Both parts are decoded and encoded anew: clients
 * write a slash in the rest as %2F, and mean a slash.
 */
export function splitProxiedPath(path: string, name: string): ProxiedPath {
  const segments = path.split("/");
  const at = segments.findIndex((segment, position) => segment === "proxy" && decode(segments[position - 1] ?? "") === name);
  return {
    prefix: encodePath(decode(segments.slice(0, at + 1).join("/"))),
    rest: encodePath(
      decode(
        segments
          .slice(at + 1)
          .map((segment) => `/${segment}`)
          .join(""),
      ),
    ),
  };
}

export interface PageAddress {
  readonly prefix: string;
  /** Hosts that mean the page's own server: as the proxy reaches it, and as the client asked for it. */
  readonly hosts: readonly string[];
}

/** A link of a page as it has to read for a client in front of the proxy. Relative links and those to other hosts stay. */
export function rewriteLink(link: string, { prefix, hosts }: PageAddress): string {
  const [, host, path, tail] = /^(?:(?:[a-z][a-z\d+.-]*:)?\/\/([^/?#]*))?([^?#]*)(.*)$/is.exec(link) ?? [];
  if (path === undefined || tail === undefined || (host === undefined && /^[a-z][a-z\d+.-]*:/i.test(link))) return link;
  if ((host !== undefined && !hosts.includes(host)) || !path.startsWith("/")) return link;
  if (path === prefix || path.startsWith(`${prefix}/`)) return path + tail;
  const decoded = attempt(() => decodeURIComponent(path));
  if (decoded === undefined) return /%(?![\da-f]{2})/i.test(path) ? link : prefix + path + tail;
  const segments: string[] = [];
  for (const segment of (prefix + encodePath(decoded)).split("/")) {
    if (segment === "..") segments.pop();
    else if (segment !== "" && segment !== ".") segments.push(segment);
  }
  return `/${segments.join("/")}${decoded.endsWith("/") ? "/" : ""}${tail}`;
}

/** Text that is not percent-encoded means itself. */
const decode = (text: string): string => attempt(() => decodeURIComponent(text)) ?? text;

function encodePath(text: string): string {
  return encodeURI(text).replace(/[?#!'()*]/g, (character) => `%${character.charCodeAt(0).toString(16).toUpperCase()}`);
}
