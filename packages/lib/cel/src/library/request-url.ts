// URLs as a request line may name them: absolute, or a path. The engine's own URL class mends what Go's parser refuses.
import { escapePath, messageOf, parseZonedIP, quote } from "@lenj/base";

export interface RequestURL {
  /** Equal for equal URLs. */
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
  const wrong = (why: string): string => `parse ${quote(text)}: ${why}`;
  if (/[\x00-\x1f\x7f]/.test(text)) return wrong("net/url: invalid control character in URL");
  if (text === "") return wrong("empty url");
  const scheme = /^([a-zA-Z][a-zA-Z0-9+.-]*):/.exec(text)?.[1] ?? "";
  if (scheme === "" && text.startsWith(":")) return wrong("missing protocol scheme");
  const rest = text.slice(scheme === "" ? 0 : scheme.length + 1);
  if (scheme === "" && !rest.startsWith("/") && text !== "*") return wrong("invalid URI for request");
  // A request has no fragment, so `#` is checked like any other character. Only the parts are cut at it.
  const [, checkedAuthority = "", checkedPath = ""] = split(rest, scheme);
  const problem = authorityProblem(checkedAuthority, scheme) ?? (rest.startsWith("/") ? escapeProblem(checkedPath) : undefined);
  if (problem !== undefined) return wrong(problem);
  const [, authority = "", path = "", query = ""] = split(rest.replace(/#.*/s, ""), scheme);
  const host = unescaped(authority.slice(authority.lastIndexOf("@") + 1));
  const port = /:(\d*)$/.exec(host);
  const hostname = host.slice(0, port?.index).replace(/^\[(.*)\]$/, "$1");
  const isOpaque = scheme !== "" && !rest.startsWith("/");
  return {
    text:
      (scheme && `${scheme.toLowerCase()}:`) +
      (isOpaque ? rest : rest.replace(/^(\/\/[^/?#]*)?([^?#]*)/, (_, head = "", tail: string) => head + escapePath(tail))).replace(
        /^([^#]*)#$/s,
        "$1",
      ),
    scheme: scheme.toLowerCase(),
    host,
    hostname,
    port: port?.[1] ?? "",
    path: isOpaque ? "" : escapePath(path),
    query: parseQuery(query),
  };
}

/** A request's URL, read again as a reference: "//a/b" then has a host, and the fragment is checked. */
export function parseURL(text: string): RequestURL | string {
  const url = parseRequestURL(text);
  if (typeof url === "string") return url;
  const authority = /^\/\/(?!\/)([^/?#]*)/.exec(text)?.[1];
  const problem = authorityProblem(authority ?? "", "") ?? escapeProblem(/#.*/s.exec(text)?.[0] ?? "");
  if (problem !== undefined) return `parse ${quote(text)}: ${problem}`;
  const hosted = authority === undefined ? url : parseRequestURL(`x:${text.replace(/#.*/s, "")}`);
  return typeof hosted === "string" ? hosted : { ...hosted, text: url.text, scheme: url.scheme };
}

/** Authority, path and query, from index 1. */
function split(rest: string, scheme: string): readonly (string | undefined)[] {
  return (scheme === "" ? /^()([^?]*)\??(.*)/s : /^(?:\/\/([^/?]*))?([^?]*)\??(.*)/s).exec(rest) ?? [];
}

function escapeProblem(text: string, forbidden = /%(?![0-9a-f]{2}).{0,2}/i): string | undefined {
  const bad = forbidden.exec(text)?.[0];
  return bad && `invalid URL escape ${quote(bad)}`;
}

function authorityProblem(authority: string, scheme: string): string | undefined {
  const at = authority.lastIndexOf("@");
  const [user, host] = [authority.slice(0, Math.max(at, 0)), authority.slice(at + 1)];
  return hostProblem(host, scheme) ?? (/[^\w\-.:~!$&'()*+,;=%@]/.test(user) ? "net/url: invalid userinfo" : escapeProblem(user));
}

function hostProblem(host: string, scheme: string): string | undefined {
  if (host.lastIndexOf("[") > 0) return "invalid IP-literal";
  const [, literal, afterLiteral] = /^\[(.*)\](.*)/s.exec(host) ?? [];
  if (literal === undefined && host.startsWith("[")) return "missing ']' in host";
  // Other schemes may list several hosts with their ports.
  const port = afterLiteral ?? (/^https?$/i.test(scheme) ? /:.*/s : /:[^:]*$/).exec(host)?.[0] ?? "";
  if (!/^(:\d*)?$/.test(port)) return `invalid port ${quote(port)} after host`;
  const stranger = /[ #\\^`{|}]/.exec(host)?.[0];
  const problem = stranger ? `invalid character ${quote(stranger)} in host name` : escapeProblem(host, /%(?!25|[89a-f][0-9a-f]).{0,2}/i);
  if (problem !== undefined || literal === undefined) return problem;
  try {
    return parseZonedIP(literal.replace("%25", "%")).family === "IPv6" ? undefined : "invalid IP-literal";
  } catch (error) {
    return `invalid host: ${messageOf(error)}`;
  }
}

function parseQuery(query: string): [string, string][] {
  return query.split("&").flatMap((part): [string, string][] => {
    if (part === "" || part.includes(";") || escapeProblem(part) !== undefined) return [];
    const [name = "", value = ""] = part.replaceAll("+", " ").split(/=(.*)/s);
    return [[unescaped(name), unescaped(value)]];
  });
}

const unescaped = (text: string): string =>
  text.replace(/(%[\da-f]{2})+/gi, (run) =>
    new TextDecoder("utf-8", { ignoreBOM: true }).decode(Uint8Array.from(run.split("%").slice(1), (hex) => Number.parseInt(hex, 16))),
  );
