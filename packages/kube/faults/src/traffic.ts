// The faults that change a pod's DNS and HTTP traffic.
import { succeeds } from "@lenj/base";
import type { Parameter } from "./parameter.js";

export const dnsAnswers = ["error", "nxdomain", "timeout", "random"] as const;

/** In the order of their numbers, from 1. */
export const grpcStatuses = [
  "CANCELLED",
  "UNKNOWN",
  "INVALID_ARGUMENT",
  "DEADLINE_EXCEEDED",
  "NOT_FOUND",
  "ALREADY_EXISTS",
  "PERMISSION_DENIED",
  "RESOURCE_EXHAUSTED",
  "FAILED_PRECONDITION",
  "ABORTED",
  "OUT_OF_RANGE",
  "UNIMPLEMENTED",
  "INTERNAL",
  "UNAVAILABLE",
  "DATA_LOSS",
  "UNAUTHENTICATED",
] as const;

export type DNSFaultParameters = {
  answer?: (typeof dnsAnswers)[number];
  names?: string;
};

/** Headers are lines of "Name: value". Queries are URL-encoded. */
export type HTTPFaultParameters = {
  port: number;
  response?: boolean;
  path?: string;
  method?: string;
  requestHeaders?: string;
  code?: number;
  responseHeaders?: string;
  abort?: boolean;
  grpcStatus?: (typeof grpcStatuses)[number];
  delayMs?: number;
  setPath?: string;
  setMethod?: string;
  setQuery?: string;
  setCode?: number;
  setHeaders?: string;
  setBody?: string;
  addQuery?: string;
  addHeaders?: string;
  patchBody?: string;
};

const text = (name: string, example: string, help: string): Parameter => ({ name, unit: "text", help: `${help}; for example ${example}` });

export const dnsFaultParameters: Record<keyof DNSFaultParameters, Parameter> = {
  answer: {
    name: "answer",
    unit: "choice",
    choices: dnsAnswers,
    example: "random",
    help: "error is SERVFAIL (default), nxdomain is an unknown name, timeout is no response, random is a wrong address",
  },
  names: text("names", "db.*", "comma-separated patterns of full names, with * and ? (default: all names)"),
};

export const httpFaultParameters: Record<keyof HTTPFaultParameters, Parameter> = {
  port: { name: "port", unit: "count", isRequired: true, example: "8080", help: "TCP port that the pod serves or connects to" },
  response: { name: "response", unit: "flag", help: "act on the response, after the server has handled the request" },
  path: text("path", "/api/*", "only requests whose path matches this pattern, with * and ?"),
  method: text("method", "GET", "only requests with this method"),
  requestHeaders: text("requestHeaders", "Host: web", "only requests with these headers, one on each line"),
  code: { name: "code", unit: "count", example: "200", help: "only responses with this status code" },
  responseHeaders: text("responseHeaders", "Server: nginx", "only responses with these headers, one on each line"),
  abort: { name: "abort", unit: "flag", help: "reset the connection, or the HTTP/2 stream; a gRPC call gets UNAVAILABLE" },
  grpcStatus: {
    name: "grpcStatus",
    unit: "choice",
    choices: grpcStatuses,
    help: "abort only gRPC calls, with this status, such as INTERNAL",
  },
  delayMs: { name: "latency", unit: "duration", example: "2s", help: "time added to each request or response" },
  setPath: text("setPath", "/v2", "replace the request's path"),
  setMethod: text("setMethod", "DELETE", "replace the request's method"),
  setQuery: text("setQuery", "page=2", "replace these query parameters"),
  setCode: { name: "setCode", unit: "count", example: "503", help: "replace the response's status code" },
  setHeaders: text("setHeaders", "Accept: text/xml", "replace these headers, one on each line"),
  setBody: text("setBody", "broken", "replace the body"),
  addQuery: text("addQuery", "debug=1", "append these query parameters"),
  addHeaders: text("addHeaders", "Set-Cookie: a=b", "append these headers, one on each line"),
  patchBody: text("patchBody", '{"ok":false}', "apply this JSON merge patch to a JSON body"),
};

const edits = ["setPath", "setMethod", "setQuery", "setCode", "setHeaders", "setBody", "addQuery", "addHeaders", "patchBody"] as const;
const token = /^[\w!#$%&'*+.^`|~-]+$/;

export const actsOnResponse = ({ response, code, responseHeaders, setCode }: HTTPFaultParameters): boolean =>
  response === true || (code ?? responseHeaders ?? setCode) !== undefined;

export const aborts = ({ abort, grpcStatus }: HTTPFaultParameters): boolean => abort === true || grpcStatus !== undefined;

export type Header = readonly [name: string, value: string];

export const parseHeaders = (lines = ""): Header[] =>
  lines
    .split("\n")
    .filter((line) => line !== "")
    .map((line) => [line.slice(0, Math.max(0, line.indexOf(":"))), line.slice(line.indexOf(":") + 1).trim()]);

export const isValidHeader = ([name, value]: Header): boolean => token.test(name) && /^[\t -~]*$/.test(value);

/** What is wrong with parameters that are each valid for their unit. */
export function httpFaultProblem(fault: HTTPFaultParameters): string | undefined {
  if (fault.port > 65_535) return "port must be at most 65535";
  if (!aborts(fault) && fault.delayMs === undefined && edits.every((edit) => fault[edit] === undefined))
    return `needs at least one of abort, grpcStatus, latency, ${edits.join(", ")}`;
  for (const name of ["setPath", "setMethod", "setQuery", "addQuery"] as const)
    if (fault[name] !== undefined && actsOnResponse(fault)) return `${name} changes a request, but the fault acts on responses`;
  for (const name of ["code", "setCode"] as const)
    if (!/^[2-9]\d\d$/.test(`${fault[name] ?? 200}`)) return `${name} must be from 200 to 999`;
  for (const name of ["method", "setMethod"] as const) if (!token.test(fault[name] ?? "GET")) return `${name} must be an HTTP method`;
  for (const name of ["requestHeaders", "responseHeaders", "setHeaders", "addHeaders"] as const)
    if (!parseHeaders(fault[name]).every(isValidHeader)) return `each line of ${name} must have the form "Name: value"`;
  if (!/^\/[!-~]*$/.test(fault.setPath ?? "/")) return "setPath must start with / and be URL-encoded";
  return succeeds(() => JSON.parse(fault.patchBody ?? "{}")) ? undefined : "patchBody must be JSON";
}

export function describeDNSFault({ answer = "error", names = "all names" }: DNSFaultParameters): string {
  const results = { error: "SERVFAIL", nxdomain: "NXDOMAIN", timeout: "no response", random: "random addresses" };
  return `has a DNS fault: ${results[answer]} for ${names}`;
}

export function describeHTTPFault(fault: HTTPFaultParameters): string {
  const { port, method, path, grpcStatus, delayMs } = fault;
  const made = edits.flatMap((edit) => (fault[edit] === undefined ? [] : edit === "setCode" ? `${edit} ${fault[edit]}` : edit)).join(", ");
  const effects = [delayMs !== undefined && `delayed by ${delayMs} ms`, made && `modified (${made})`];
  // The value of a header may be a credential.
  const headers = [fault.requestHeaders, fault.responseHeaders].flatMap(parseHeaders).map(([name]) => `a matching ${name} header`);
  const filters = [...(fault.code === undefined ? [] : [`status ${fault.code}`]), ...headers].join(" and ");
  const scope = [method, path].filter(Boolean).join(" ");
  const messages = `${grpcStatus === undefined ? "HTTP" : "gRPC"} ${actsOnResponse(fault) ? "responses" : "requests"}${scope && ` for ${scope}`}${filters && ` with ${filters}`} on port ${port}`;
  return `has a fault: ${messages} are ${aborts(fault) ? `aborted${grpcStatus === undefined ? "" : ` with ${grpcStatus}`}` : effects.filter(Boolean).join(" and ")}`;
}
