// Spans of requests, and of their calls to the store and to webhooks.
//
// T1. Only administrators and monitoring can continue a trace of their own, and so force sampling. Others' traces are linked.
// T2. A trace that is not recorded here passes through unchanged.
// Source: W3C Trace Context; k8s.io/apiserver pkg/endpoints/filters/traces.go.
import type { Clock, Random } from "@lenj/base";
import { encodeHex } from "@lenj/base/bytes";
import type { RequestRecord } from "./record.js";
import type { Attributes, Span } from "./timing.js";

/** In hexadecimal. */
export interface SpanID {
  readonly traceID: string;
  readonly spanID: string;
}

export interface EndedSpan extends SpanID {
  readonly name: string;
  readonly kind: "server" | "client";
  readonly parentID: string;
  readonly link?: SpanID | undefined;
  readonly startWallMs: number;
  readonly durationMs: number;
  readonly attributes: Attributes;
  readonly hasFailed: boolean;
}

export interface Recording {
  readonly samplingRatePerMillion: number;
  write(span: EndedSpan): void;
}

type Beginning = Omit<EndedSpan, "spanID" | "durationMs" | "hasFailed">;

const trustedGroups = ["system:masters", "system:monitoring"];
const traceParent = /^00-(?!0{32})([\da-f]{32})-(?!0{16})([\da-f]{16})-([\da-f]{2})$/;

export function createTracer(recording: Recording | undefined, clock: Clock, random: Random): (record: RequestRecord) => Span | undefined {
  const begin = (beginning: Beginning, carried: Span["headers"]): Span => {
    const { traceID } = beginning;
    // The wall clock has only milliseconds.
    const originMs = clock.wallMs() - clock.monotonicMs();
    const spanFrom = (own: Beginning, id = encodeHex(random.bytes(8))): Span => ({
      headers: { ...carried, traceparent: `00-${traceID}-${id}-01` },
      child: (name, attributes) =>
        spanFrom({ traceID, parentID: id, name, kind: "client", attributes, startWallMs: originMs + clock.monotonicMs() }),
      end: (hasFailed, last) => {
        const durationMs = originMs + clock.monotonicMs() - own.startWallMs;
        recording?.write({ ...own, spanID: id, durationMs, hasFailed, attributes: { ...own.attributes, ...last } });
      },
    });
    return spanFrom(beginning);
  };
  return (record) => {
    const { headers } = record.arrival.credentials;
    const [parent, traceID = "", spanID = "", flags = "0"] = traceParent.exec(headers.get("traceparent")?.[0] ?? "") ?? [];
    const isContinued = parent !== undefined && record.user.groups.some((group) => trustedGroups.includes(group));
    const names = isContinued ? ["traceparent", "tracestate", "baggage"] : ["baggage"];
    const carried = names.flatMap(
      (name) =>
        headers
          .get(name)
          ?.slice(0, 1)
          .map((value) => [name, value] as const) ?? [],
    );
    const isSampled = isContinued ? Number.parseInt(flags, 16) % 2 === 1 : random.next() * 1e6 < (recording?.samplingRatePerMillion ?? 0);
    if (recording === undefined || !isSampled) return carried.length === 0 ? undefined : passing(Object.fromEntries(carried));
    const place = isContinued
      ? { traceID, parentID: spanID }
      : { traceID: encodeHex(random.bytes(16)), parentID: "", link: parent === undefined ? undefined : { traceID, spanID } };
    return begin({ ...place, ...describe(record), kind: "server", startWallMs: record.receivedWallMs }, Object.fromEntries(carried));
  };
}

function passing(headers: Span["headers"]): Span {
  const span: Span = { headers, child: () => span, end: () => {} };
  return span;
}

function describe({ arrival, auditID }: RequestRecord): Pick<EndedSpan, "name" | "attributes"> {
  const { method, info, uri, userAgent, remoteAddress } = arrival;
  const { apiGroup, apiVersion, namespace, resource, name, subresource } = info;
  const route = [
    apiGroup ? `apis/${apiGroup}` : "api",
    apiVersion,
    namespace && "namespaces/{:namespace}",
    resource,
    name && "{:name}",
    subresource,
  ];
  return {
    name: info.isResourceRequest ? `${method} /${route.filter((part) => part !== "").join("/")}` : method,
    attributes: {
      "http.request.method": method,
      "http.target": uri,
      "url.path": info.path,
      "user_agent.original": userAgent,
      "client.address": remoteAddress,
      "audit-id": auditID,
    },
  };
}
