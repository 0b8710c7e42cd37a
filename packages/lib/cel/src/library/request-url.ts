// URLs as a request line may name them: absolute, or a path. The engine's own URL class mends what Go's parser refuses.
import { attempt } from "@lenj/base";

export interface RequestURL {
  readonly text: string;
  readonly scheme: string;
  readonly host: string;
  readonly hostname: string;
  readonly port: string;
  /** With its percent signs. */
  readonly path: string;
  readonly query: readonly (readonly [name: string, value: string])[];
}

/** What is wrong with the text, in Go's words, or the URL. */
export function parseRequestURL(text: string): RequestURL | string {
  const wrong = (why: string): string => `parse ${JSON.stringify(text)}: ${why}`;
  if (/[\x00-\x1f\x7f]/.test(text)) return wrong("net/url: invalid control character in URL");
  if (text === "") return wrong("empty url");
  const scheme = /^([a-zA-Z][a-zA-Z0-9+.-]*):/.exec(text)?.[1] ?? "";
  if (scheme === "" && text.startsWith(":")) return wrong("missing protocol scheme");
  const [withoutFragment = ""] = text.slice(scheme === "" ? 0 : scheme.length + 1).split("#");
  const [beforeQuery = "", query = ""] = withoutFragment.split(/\?(.*)/s);
  if (scheme === "" && !beforeQuery.startsWith("/") && text !== "*") return wrong("invalid URI for request");
  const authority =
    (scheme !== "" || !beforeQuery.startsWith("///")) && beforeQuery.startsWith("//") ? /^\/\/([^/]*)/.exec(beforeQuery)?.[1] : undefined;
  const isAuthority = authority !== undefined && scheme !== "";
  const path = isAuthority ? beforeQuery.slice(2 + authority.length) : beforeQuery;
  const bad = /%(?![0-9a-fA-F]{2}).{0,2}/.exec(path)?.[0];
  if (bad !== undefined) return wrong(`invalid URL escape ${JSON.stringify(bad)}`);
  const host = isAuthority ? authority.slice(authority.lastIndexOf("@") + 1) : "";
  const stranger = /[ "<>\\^`{|}]/.exec(host)?.[0];
  if (stranger !== undefined) return wrong(`invalid character ${JSON.stringify(stranger)} in host name`);
  const port = /:([^:\]]*)$/.exec(host);
  if (port !== null && !/^\d*$/.test(port[1] as string)) return wrong(`invalid port ${JSON.stringify(port[0])} after host`);
  const hostname = (port === null ? host : host.slice(0, port.index)).replace(/^\[(.*)\]$/, "$1");
  const isOpaque = scheme !== "" && !beforeQuery.startsWith("/");
  return {
    text,
    scheme: scheme.toLowerCase(),
    host,
    hostname,
    port: port?.[1] ?? "",
    path: isOpaque ? "" : escapePath(path),
    query: parseQuery(query),
  };
}

/** As it is when nothing in it needs a percent sign. */
function escapePath(path: string): string {
  if (/^[\w\-.~!$&'()*+,;=:@/%[\]]*$/.test(path)) return path;
  const plain = path.replace(/(?:%[0-9a-fA-F]{2})+/g, (part) => decode(part));
  return encodeURIComponent(plain)
    .replace(/%(?:24|26|2B|2C|2F|3A|3B|3D|40)/g, decodeURIComponent)
    .replace(/[!'()*]/g, (char) => `%${char.charCodeAt(0).toString(16).toUpperCase()}`);
}

function parseQuery(query: string): [string, string][] {
  return query.split("&").flatMap((part): [string, string][] => {
    if (part === "" || part.includes(";")) return [];
    const [name = "", value = ""] = part.split(/=(.*)/s);
    return attempt(() => [[decode(name), decode(value)]]) ?? [];
  });
}

const decode = (text: string): string => decodeURIComponent(text.replaceAll("+", " "));
