// Sends spans to the collector that a TracingConfiguration names. Requests never wait for it, and what it does not take is lost.
// Source: k8s.io/component-base tracing; the defaults of OpenTelemetry's batch span processor.
import { credentials, Metadata } from "@grpc/grpc-js";
import type { ComponentContext } from "@lenj/component-base";
import { type KeyValue, type Span, TraceServiceClient } from "@lenj/proto/otlp";
import type { Attributes } from "../../request/timing.js";
import type { EndedSpan, Recording } from "../../request/tracer.js";
import type { Egress } from "../files/open-egress.js";
import { readConfiguration } from "../files/text-file.js";

const batchMs = 5_000;
const batchSpansMax = 512;
/** Waiting and in flight. Further spans are dropped. */
const spansMax = 2_048;
const exportTimeoutMs = 5_000;

interface Collector extends Recording {
  close(): Promise<void>;
}

export function openCollector(file: string, egress: Egress, serverID: string, context: ComponentContext): Collector | undefined {
  const fields = { endpoint: true, samplingRatePerMillion: true } as const;
  return readConfiguration(file, "TracingConfiguration", fields, (value: { endpoint?: string; samplingRatePerMillion?: number }) => {
    const { endpoint = "localhost:4317", samplingRatePerMillion: rate = 0 } = value;
    if (!Number.isInteger(rate) || rate < 0 || rate > 1e6) throw new Error("samplingRatePerMillion must be from 0 to 1000000");
    if (typeof endpoint !== "string" || /^(?!dns:|unix:).*\/\//.test(endpoint))
      throw new Error("endpoint must be HOST:PORT, or a dns: or unix: address");
    if (egress.controlplane !== undefined)
      throw new Error("Lenj reaches a collector directly, so the egress selection controlplane must be Direct");
    return {
      samplingRatePerMillion: rate,
      ...connect(endpoint, { "service.name": "apiserver", "service.instance.id": serverID }, context),
    };
  });
}

function connect(endpoint: string, service: Attributes, { clock, logger }: ComponentContext): Omit<Collector, "samplingRatePerMillion"> {
  const client = new TraceServiceClient(endpoint, credentials.createInsecure(), {
    "grpc.enable_http_proxy": 0,
    "grpc.max_reconnect_backoff_ms": batchMs,
  });
  const resource = { attributes: encodeAttributes(service) };
  const waiting: Span[] = [];
  let held = 0;
  let sending: Promise<unknown> = Promise.resolve();
  const send = (): void => {
    const spans = waiting.splice(0);
    if (spans.length === 0) return;
    const sent = new Promise<void>((resolve) =>
      client.export(
        { resourceSpans: [{ resource, scopeSpans: [{ spans }] }] },
        new Metadata(),
        { deadline: Date.now() + exportTimeoutMs },
        (error) => {
          if (error !== null) logger.warn("Cannot export spans", { endpoint, spans: spans.length, error });
          held -= spans.length;
          resolve();
        },
      ),
    );
    sending = sending.then(() => sent);
  };
  let timer: { cancel(): void } | undefined;
  return {
    write: (span) => {
      if (held >= spansMax) return;
      held += 1;
      if (waiting.push(encodeSpan(span)) === batchSpansMax) send();
      else if (waiting.length === 1) {
        timer?.cancel();
        timer = clock.after(batchMs, send);
      }
    },
    close: async () => {
      timer?.cancel();
      send();
      await sending;
      client.close();
    },
  };
}

function encodeSpan({ traceID, spanID, parentID, link, name, kind, startWallMs, durationMs, attributes, hasFailed }: EndedSpan): Span {
  const bytes = (hex: string): Buffer => Buffer.from(hex, "hex");
  const nanoseconds = (ms: number): bigint => BigInt(Math.round(ms * 1_000)) * 1_000n;
  return {
    traceId: bytes(traceID),
    spanId: bytes(spanID),
    parentSpanId: bytes(parentID),
    name,
    kind: kind === "server" ? 2 : 3,
    startTimeUnixNano: nanoseconds(startWallMs),
    endTimeUnixNano: nanoseconds(startWallMs + Math.max(0, durationMs)),
    attributes: encodeAttributes(attributes),
    links: link === undefined ? [] : [{ traceId: bytes(link.traceID), spanId: bytes(link.spanID) }],
    status: { code: hasFailed ? 2 : 0 },
  };
}

function encodeAttributes(attributes: Attributes): KeyValue[] {
  return Object.entries(attributes).map(([key, value]) => ({
    key,
    value: { value: typeof value === "number" ? { $case: "intValue", value: BigInt(value) } : { $case: "stringValue", value } },
  }));
}
