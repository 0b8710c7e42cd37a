// Metrics of requests under upstream's names. Source: k8s.io/apiserver pkg/endpoints/metrics.
import { Counter, Gauge, Histogram, type Registry } from "@lenj/component-base/metrics";
import { mediaTypeOf } from "../core/media-type.js";
import type { RequestRecord } from "./record.js";

export interface RequestMetrics {
  onRequestStart(record: RequestRecord): void;
  onRequestEnd(record: RequestRecord, seconds: number): void;
}

const component = "apiserver";
const subjectLabels = ["verb", "group", "version", "resource", "subresource", "scope", "component"] as const;

export function createRequestMetrics(registry: Registry): RequestMetrics {
  const total = new Counter({
    name: "apiserver_request_total",
    help: "Counter of apiserver requests broken out for each verb, dry run value, group, version, resource, scope, component, and HTTP response code.",
    labelNames: [...subjectLabels, "dry_run", "code"],
    registers: [registry],
  });
  const duration = new Histogram({
    name: "apiserver_request_duration_seconds",
    help: "Response latency distribution in seconds for each verb, dry run value, group, version, resource, subresource, scope and component.",
    labelNames: [...subjectLabels, "dry_run"],
    buckets: [0.005, 0.025, 0.05, 0.1, 0.2, 0.4, 0.6, 0.8, 1, 1.25, 1.5, 2, 3, 4, 5, 6, 8, 10, 15, 20, 30, 45, 60],
    registers: [registry],
  });
  const sliDuration = new Histogram({
    name: "apiserver_request_sli_duration_seconds",
    help: "Response latency in seconds, without the time spent in webhooks and in the queues of priority and fairness.",
    labelNames: subjectLabels,
    buckets: [0.05, 0.1, 0.2, 0.4, 0.6, 0.8, 1, 1.25, 1.5, 2, 3, 4, 5, 6, 8, 10, 15, 20, 30, 45, 60],
    registers: [registry],
  });
  const terminations = new Counter({
    name: "apiserver_request_terminations_total",
    help: "Requests that were throttled or timed out.",
    labelNames: [...subjectLabels, "code"],
    registers: [registry],
  });
  const certificateLifetime = new Histogram({
    name: "apiserver_client_certificate_expiration_seconds",
    help: "Remaining lifetime of the client certificates with which requests authenticated.",
    buckets: [0, 0.5, 1, 2, 6, 12, 24, 48, 96, 168, 720, 2_160, 4_320, 8_640].map((hours) => hours * 3_600),
    registers: [registry],
  });
  const longRunning = new Gauge({
    name: "apiserver_longrunning_requests",
    help: "Gauge of all active long-running apiserver requests broken out by verb, group, version, resource, scope and component. Not all requests are tracked this way.",
    labelNames: subjectLabels,
    registers: [registry],
  });
  const deprecated = new Gauge({
    name: "apiserver_requested_deprecated_apis",
    help: "Deprecated APIs that have been requested.",
    labelNames: ["group", "version", "resource", "subresource", "removed_release"],
    registers: [registry],
  });
  const inFlight = { mutating: 0, readOnly: 0 };
  new Gauge({
    name: "apiserver_current_inflight_requests",
    help: "Number of in-flight requests per request kind.",
    labelNames: ["request_kind"],
    registers: [registry],
    collect() {
      for (const [kind, count] of Object.entries(inFlight)) this.set({ request_kind: kind }, count);
    },
  });
  const kindOf = (record: RequestRecord): keyof typeof inFlight => (record.isMutating ? "mutating" : "readOnly");
  return {
    onRequestStart: (record) => {
      if (!record.isLongRunning) inFlight[kindOf(record)] += 1;
      else longRunning.inc(longRunningLabels(record));
    },
    onRequestEnd: (record, seconds) => {
      if (!record.isLongRunning) inFlight[kindOf(record)] -= 1;
      else longRunning.dec(longRunningLabels(record));
      const subject = subjectOf(record);
      const labels = { ...subject, dry_run: record.arrival.dryRun };
      total.inc({ ...labels, code: String(record.code ?? 0) });
      if (labels.verb !== "WATCH") duration.observe(labels, seconds);
      if (labels.verb !== "WATCH" && labels.dry_run === "")
        sliDuration.observe(subject, Math.max(0, seconds - record.timing.waitedMs / 1_000));
      const { group, version, resource, subresource } = subject;
      if (record.isDeprecated && record.hasEndpoint) deprecated.set({ group, removed_release: "", resource, subresource, version }, 1);
      if (record.isTerminated) terminations.inc({ ...subject, code: String(record.code ?? 0) });
      const certificate = record.arrival.credentials.clientCertificate;
      if (certificate?.verified === true && certificate.expiresMs !== undefined)
        certificateLifetime.observe((certificate.expiresMs - record.receivedWallMs) / 1_000);
    },
  };
}

/** The same at the end as at the start. */
function longRunningLabels({ arrival: { info } }: RequestRecord): Record<(typeof subjectLabels)[number], string> {
  const verb = info.verb === "watch" ? "WATCH" : "CONNECT";
  return { verb, group: "", version: "", resource: "", subresource: info.subresource, scope: "", component };
}

function subjectOf(record: RequestRecord): Record<(typeof subjectLabels)[number], string> {
  const { info } = record.arrival;
  const verb = verbOf(record);
  // Names that nobody serves are the client's invention, and without number.
  if (!record.hasEndpoint) return { verb, group: "", version: "", resource: "", subresource: "", scope: "", component };
  const scope = info.name !== "" || info.verb === "create" ? "resource" : info.namespace !== "" ? "namespace" : "cluster";
  return {
    verb,
    group: info.apiGroup,
    version: info.apiVersion,
    resource: info.resource,
    subresource: info.subresource,
    scope,
    component,
  };
}

const connections = new Set(["log", "exec", "portforward", "attach", "proxy"]);
const methods = new Set(["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE"]);

function verbOf({ arrival: { info, method, credentials } }: RequestRecord): string {
  if (info.isResourceRequest && connections.has(info.subresource)) return "CONNECT";
  if (info.verb === "watch" || info.verb === "list") return info.verb.toUpperCase();
  if (info.verb === "patch" && mediaTypeOf(credentials.headers.get("content-type")?.[0]) === "application/apply-patch+yaml") return "APPLY";
  if (method === "HEAD") return "GET";
  return methods.has(method) ? method : "other";
}
