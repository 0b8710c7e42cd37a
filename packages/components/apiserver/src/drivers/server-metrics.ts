// Metrics that only a server process has: of its files and its store, of admission and of issued certificates. Names and labels are upstream's.
import { X509Certificate } from "node:crypto";
import { existsSync, readdirSync } from "node:fs";
import { attempt, emulatedRelease } from "@lenj/base";
import type { EtcdClient } from "@lenj/etcd-client";
import type { certificatesv1 } from "@lenj/proto/k8s";
import { Counter, Gauge, Histogram, type Registry } from "prom-client";
import type { PodSecurityObserver } from "../admission/pod-security/plugin.js";
import type { WebhookCall } from "../admission/webhooks/webhooks.js";
import type { ObjectReader } from "../auth/ports.js";

const statusTimeoutMs = 1_000;

const counter = (registry: Registry, name: string, help: string, labelNames: string[]): Counter =>
  new Counter({ name: `apiserver_${name}`, help, labelNames, registers: [registry] });

export function registerProcessMetrics(registry: Registry, client: Pick<EtcdClient, "status">): void {
  const descriptors = "/proc/self/fd";
  if (existsSync(descriptors))
    new Gauge({
      name: "process_open_fds",
      help: "Number of open file descriptors.",
      registers: [registry],
      collect() {
        // One of them is that of the listing.
        this.set(readdirSync(descriptors).length - 1);
      },
    });
  new Gauge({
    name: "apiserver_storage_size_bytes",
    help: "Size of the store's database in bytes.",
    labelNames: ["storage_cluster_id"],
    registers: [registry],
    async collect() {
      // A store that is down must not fail the scrape.
      const status = await client.status({ signal: AbortSignal.timeout(statusTimeoutMs) }).catch(() => undefined);
      this.reset();
      if (status !== undefined) this.set({ storage_cluster_id: "etcd-0" }, Number(status.dbSize));
    },
  });
}

export function createWebhookMetrics(registry: Registry): (call: WebhookCall) => void {
  const about = ["name", "operation", "type"];
  const requests = counter(registry, "admission_webhook_request_total", "Calls of admission webhooks.", [...about, "code", "rejected"]);
  const rejections = counter(registry, "admission_webhook_rejection_count", "Requests that a webhook rejected, or that failed with it.", [
    ...about,
    ...["error_type", "rejection_code"],
  ]);
  const failedOpen = counter(registry, "admission_webhook_fail_open_count", "Failed calls that were ignored.", ["name", "type"]);
  const duration = new Histogram({
    name: "apiserver_admission_webhook_admission_duration_seconds",
    help: "Latency of admission webhooks in seconds.",
    labelNames: [...about, "rejected"],
    buckets: [0.005, 0.025, 0.1, 0.5, 1, 2.5, 10, 25],
    registers: [registry],
  });
  return ({ name, operation, type, result, code, seconds }) => {
    const isRejected = result === "denied" || result === "failed";
    const rejected = String(isRejected);
    requests.inc({ code: Math.min(code, 600), name, operation, rejected, type });
    duration.observe({ name, operation, rejected, type }, seconds);
    if (result === "ignored") failedOpen.inc({ name, type });
    const errorType = result === "denied" ? "no_error" : "calling_webhook_error";
    if (isRejected) rejections.inc({ error_type: errorType, name, operation, rejection_code: Math.min(code, 600), type });
  };
}

export function createPodSecurityMetrics(registry: Registry): NonNullable<PodSecurityObserver["onPodSecurity"]> {
  const count = (what: string, ...labels: string[]): Counter => {
    const labelNames = [...labels, "request_operation", "resource", "subresource"];
    return new Counter({ name: `pod_security_${what}_total`, help: `Number of PodSecurity ${what}.`, labelNames, registers: [registry] });
  };
  const [evaluations, exemptions] = [count("evaluations", "decision", "mode", "policy_level", "policy_version"), count("exemptions")];
  exemptions.inc({ request_operation: "create", resource: "pod", subresource: "" }, 0);
  return ({ operation, resource, subresource }, result) => {
    const about = {
      request_operation: operation.toLowerCase(),
      resource: resource.resource === "pods" ? "pod" : "controller",
      subresource,
    };
    if (result === undefined) return exemptions.inc(about);
    const { level, version } = result.standard;
    // A label of a namespace can name any version.
    const isFuture = Number(version.split(".")[1]) > Number(emulatedRelease().split(".")[1]);
    const shown = level === "privileged" ? "latest" : isFuture ? "future" : version;
    evaluations.inc({ decision: result.decision, mode: result.mode, policy_level: level, policy_version: shown, ...about });
  };
}

/** Counts whether signers honour `spec.expirationSeconds`, within five minutes and 5%. Returns the function that stops counting. */
export function countCertificateDurations(registry: Registry, reader: ObjectReader): () => void {
  const count = (what: string): Counter =>
    counter(registry, `certificates_registry_csr_${what}_duration_total`, `Issued CSRs whose duration was ${what}.`, ["signerName"]);
  const [honored, requested] = [count("honored"), count("requested")];
  const resource = { group: "certificates.k8s.io", resource: "certificatesigningrequests" };
  return reader.observe<certificatesv1.CertificateSigningRequest>(resource, (before, after) => {
    const { expirationSeconds: wanted, signerName = "" } = before?.spec ?? {};
    const issued = after?.status?.certificate;
    if (wanted === undefined || before?.status?.certificate || !issued) return;
    const labels = { signerName: signerName.startsWith("kubernetes.io/") ? signerName : "other" };
    requested.inc(labels);
    const { validFrom = "", validTo = "" } = attempt(() => new X509Certificate(Buffer.from(issued, "base64"))) ?? {};
    if (Math.abs((Date.parse(validTo) - Date.parse(validFrom)) / 1_000 - wanted) < 300 + wanted / 20) honored.inc(labels);
  });
}
