// Writes down what happens to requests: an event at each stage, as much of it as the policy says.
//
// AU1. All events of a request have its audit id; annotations grow from stage to stage.
// AU2. Objects are noted as they are when they come in and go out: what changes them later does not change the log.
// Source: k8s.io/apiserver pkg/endpoints/filters/audit.go, pkg/audit/request.go.
import { cloneJSON, formatMicroTime, isStatusError, type KubernetesObject, type Status } from "@lenj/apimachinery";
import { parseExactJSON, stringifyExactJSON } from "@lenj/apimachinery/schema";
import { type Clock, formatDurationNs, parseIP } from "@lenj/base";
import type { UserInfo } from "../auth/ports.js";
import type { RequestRecord } from "../request/record.js";
import { type AuditNotes, unaudited } from "./notes.js";
import { type AuditDetail, type AuditPolicy, detailFor, type Stage } from "./policy.js";

export interface AuditSink {
  /** One event, as JSON. */
  write(event: string): void;
}

export interface Auditor {
  /** Once it is known who asks; or never will be. */
  open(record: RequestRecord): AuditTrail;
}

export interface AuditTrail extends AuditNotes {
  /** `problem`: what the client was told in place of an answer. */
  complete(problem?: unknown): void;
}

/** A request that takes longer is annotated with the time of each stage. */
const slowMs = 500;

const unwritten: AuditTrail = { ...unaudited, complete: () => {} };

export const noAuditor: Auditor = { open: () => unwritten };

export function createAuditor(options: { readonly policy: AuditPolicy; readonly sink: AuditSink; readonly clock: Clock }): Auditor {
  return {
    open: (record) => {
      const detail = detailFor(options.policy, record.attributesFor(record.user));
      return detail.level === "None" ? unwritten : new Trail(record, detail, options);
    },
  };
}

class Trail implements AuditTrail {
  readonly #annotations: Record<string, string> = {};
  #requestObject: unknown;
  #responseObject: unknown;
  #responseStatus: Status | undefined;
  #metadataInBody: NonNullable<KubernetesObject["metadata"]> = {};

  constructor(
    readonly record: RequestRecord,
    readonly detail: AuditDetail,
    readonly options: { readonly sink: AuditSink; readonly clock: Clock },
  ) {
    if (this.#isIdentified) this.#write("RequestReceived");
    if (record.isLongRunning) record.onAnswer(() => this.#write("ResponseStarted", this.#responseStatus));
  }

  annotate(key: string, value: string, level?: "Request"): void {
    if (level === undefined || this.detail.level !== "Metadata") this.#annotations[key] ??= value;
  }

  requestObject(object: () => unknown): void {
    const body = object() as KubernetesObject;
    this.#metadataInBody = { ...body.metadata };
    if (this.detail.level !== "Metadata") this.#requestObject = this.#copy(body);
  }

  requestPatch(patch: unknown): void {
    if (this.detail.level !== "Metadata") this.#requestObject = cloneJSON(patch);
  }

  responseStatus(status: Status): void {
    this.#responseStatus = status;
  }

  responseObject(object: () => unknown): void {
    if (this.detail.level === "RequestResponse") this.#responseObject = this.#copy(object());
  }

  complete(problem?: unknown): void {
    const totalMs = this.options.clock.wallMs() - this.record.receivedWallMs;
    if (totalMs > slowMs && !this.record.isLongRunning)
      for (const [stage, ms] of [...this.record.timing.stages, ["total", totalMs] as const])
        if (ms > 0) this.annotate(`apiserver.latency.k8s.io/${stage}`, formatDurationNs(BigInt(Math.round(ms * 1e6))));
    this.#write(
      this.#isIdentified ? "ResponseComplete" : "ResponseStarted",
      this.#responseStatus ?? (isStatusError(problem) ? problem.status : undefined),
    );
  }

  /** A request that fails before its user is known has one event. */
  get #isIdentified(): boolean {
    return this.record.user.username !== "";
  }

  #copy(object: unknown): unknown {
    const copy = parseExactJSON(stringifyExactJSON(object as object)) as {
      metadata?: Record<string, unknown>;
      items?: { metadata?: Record<string, unknown> }[];
      rows?: { object?: { metadata?: Record<string, unknown> } }[];
    };
    if (this.detail.omitManagedFields)
      for (const { metadata } of [
        copy,
        ...(Array.isArray(copy.items) ? copy.items : []),
        ...(Array.isArray(copy.rows) ? copy.rows.map((row) => row?.object ?? {}) : []),
      ])
        delete metadata?.["managedFields"];
    return copy;
  }

  #write(stage: Stage, problem?: Status): void {
    if (this.detail.omitStages.includes(stage)) return;
    const { record, options, detail } = this;
    const { arrival, impersonation, code } = record;
    // Upstream notes a deprecation only after the handler has returned.
    const annotations = Object.entries(this.#annotations).filter(([key]) => stage === "ResponseComplete" || !key.startsWith("k8s.io/"));
    const event = {
      kind: "Event",
      apiVersion: "audit.k8s.io/v1",
      level: detail.level,
      auditID: record.auditID,
      stage,
      requestURI: arrival.uri,
      verb: arrival.info.verb || arrival.method.toLowerCase(),
      user: userOf(record.user),
      ...(impersonation !== undefined && { impersonatedUser: userOf(impersonation.user) }),
      ...(impersonation?.constraint && { authenticationMetadata: { impersonationConstraint: impersonation.constraint } }),
      sourceIPs: sourceIPsOf(arrival),
      ...(arrival.userAgent !== "" && { userAgent: arrival.userAgent.replace(/^(.{1024}).+/, "$1...TRUNCATED") }),
      ...(arrival.info.isResourceRequest && { objectRef: this.#objectRef() }),
      ...(stage !== "RequestReceived" && { responseStatus: statusOf(code, problem) }),
      ...(this.#requestObject !== undefined && { requestObject: this.#requestObject }),
      ...(this.#responseObject !== undefined && { responseObject: this.#responseObject }),
      requestReceivedTimestamp: formatMicroTime(record.receivedWallMs),
      stageTimestamp: formatMicroTime(options.clock.wallMs()),
      ...(annotations.length > 0 && { annotations: Object.fromEntries(annotations) }),
    };
    options.sink.write(stringifyExactJSON(event));
  }

  #objectRef(): object {
    const { resource, namespace, name, apiGroup, apiVersion, subresource } = this.record.arrival.info;
    const body = this.#metadataInBody;
    const named = { namespace: namespace || body.namespace, name: name || body.name, uid: body.uid };
    const given = { resource, ...named, apiGroup, apiVersion, resourceVersion: body.resourceVersion, subresource };
    return Object.fromEntries(Object.entries(given).filter(([, value]) => value));
  }
}

function userOf({ username, uid, groups, extra = {} }: UserInfo): object {
  return {
    ...(username !== "" && { username }),
    ...(uid && { uid }),
    ...(groups.length > 0 && { groups }),
    ...(Object.keys(extra).length > 0 && { extra }),
  };
}

function statusOf(code: number | undefined, problem: Status | undefined): object {
  if (problem === undefined) return { metadata: {}, code: code ?? 200 };
  const { status, message, reason, details } = problem;
  return { metadata: {}, status, message, reason, ...(details !== undefined && { details }), code: code ?? problem.code };
}

/** What proxies say of the client, and last the peer's own address. */
function sourceIPsOf({ credentials: { headers }, remoteAddress }: RequestRecord["arrival"]): string[] {
  const addressesIn = (name: string): string[] =>
    (headers.get(name)?.[0] ?? "")
      .split(",")
      .map((part) => part.trim())
      .filter((part) => parseIP(part) !== undefined);
  const forwarded = addressesIn("x-forwarded-for");
  const claimed = [...forwarded, ...addressesIn("x-real-ip").filter((address) => !forwarded.includes(address))];
  return claimed.at(-1) === remoteAddress ? claimed : [...claimed, remoteAddress];
}
