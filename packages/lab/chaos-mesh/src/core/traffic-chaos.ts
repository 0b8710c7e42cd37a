// DNSChaos and HTTPChaos. Pure.
import { type Header, isValidHeader } from "@lenj/faults";
import { commonFields, type Experiment, experimentOf } from "./experiment.js";
import {
  durationOrZero,
  flag,
  integer,
  listOf,
  mapOf,
  matching,
  object,
  oneOf,
  parsed,
  type Refuse,
  refine,
  text,
  unsupported,
} from "./fields.js";
import { selectionFields } from "./selection.js";

export const dnsChaos = refine(
  object(
    { ...selectionFields, action: oneOf("error", "random") },
    {
      ...commonFields,
      patterns: listOf(matching("a domain name, which may contain * and ?", /^[\w.*?-]+$/)),
      containerNames: unsupported("a DNS fault affects all containers of a pod"),
    },
  ),
  (spec, refuse) => experimentOf(spec, [{ type: "dns-fault", answer: spec.action, names: spec.patterns?.join() || undefined }], refuse),
);

function formatHeaders(headers: readonly Header[], refuse: Refuse): string | undefined {
  for (const header of headers) if (!isValidHeader(header)) refuse(`has the invalid header ${JSON.stringify(header)}`);
  return headers.map((header) => header.join(": ")).join("\n") || undefined;
}

const formatQuery = (query: readonly Header[]): string | undefined =>
  query.map((pair) => pair.map(encodeURIComponent).join("=")).join("&") || undefined;

const entries = refine(mapOf(text), (map) => Object.entries(map));
const pairs = listOf(
  refine(listOf(text), (pair, refuse): Header => {
    if (pair.length !== 2 || pair[0] === "") refuse("must be a name and a value");
    return [pair[0] ?? "", pair[1] ?? ""];
  }),
);
const headers = refine(entries, formatHeaders);
const method = matching("an HTTP method", /^[A-Za-z-]+$/);
/** Chaos Mesh matches requests by these only. Source: api/v1alpha1/httpchaos_webhook.go. */
const requestMethods = ["GET", "POST", "PUT", "DELETE", "PATCH", "HEAD", "OPTIONS", "TRACE", "CONNECT"];
const code = integer(200, 999);
const base64Text = parsed("UTF-8 text in Base64 (binary bodies are not supported)", (given) =>
  new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(Uint8Array.from(atob(given), (one) => one.charCodeAt(0))),
);
const mergePatch = object(
  {
    type: oneOf("JSON"),
    value: parsed("JSON", (given) => {
      JSON.parse(given);
      return given;
    }),
  },
  {},
);
const urlPath = matching("a URL-encoded path that starts with /", /^\/[!-~]*$/);

export const httpChaos = refine(
  object(
    { ...selectionFields, target: oneOf("Request", "Response"), port: integer(1, 65_535) },
    {
      ...commonFields,
      path: text,
      method,
      code,
      request_headers: headers,
      response_headers: headers,
      abort: flag,
      delay: durationOrZero,
      replace: object({}, { path: urlPath, method, code, body: base64Text, headers, queries: refine(entries, formatQuery) }),
      patch: object({}, { body: mergePatch, headers: refine(pairs, formatHeaders), queries: refine(pairs, formatQuery) }),
      tls: unsupported("Lenj changes only cleartext HTTP"),
    },
  ),
  (spec, refuse): Experiment => {
    const { port, path, method, code, request_headers: requestHeaders, response_headers: responseHeaders, replace, patch } = spec;
    const response = spec.target === "Response";
    if (!response && method !== undefined && !requestMethods.includes(method))
      refuse(`must be one of ${requestMethods.join(", ")}`, "method");
    const misplaced = response
      ? {
          "replace.path": replace?.path,
          "replace.method": replace?.method,
          "replace.queries": replace?.queries,
          "patch.queries": patch?.queries,
        }
      : { code, response_headers: responseHeaders, "replace.code": replace?.code };
    for (const [name, value] of Object.entries(misplaced))
      if (value !== undefined) refuse(`has no effect with the target ${spec.target}`, ...name.split("."));
    const effects = {
      abort: spec.abort,
      delayMs: spec.delay || undefined,
      setPath: replace?.path,
      setMethod: replace?.method,
      setQuery: replace?.queries,
      setCode: replace?.code,
      setHeaders: replace?.headers,
      setBody: replace?.body,
      addQuery: patch?.queries,
      addHeaders: patch?.headers,
      patchBody: patch?.body?.value,
    };
    if (!Object.values(effects).some(Boolean)) refuse("needs one of abort, delay, replace, patch");
    const scope = { port, response, path, method, code, requestHeaders, responseHeaders };
    return experimentOf(spec, [{ type: "http-fault", ...scope, ...effects }], refuse);
  },
);
