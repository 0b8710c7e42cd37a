// The way of every request, over REST and over gRPC: who is it, for whom does it act, is it its turn, may it, and only then what it asks for.
//
// Owns:  the order of the stages, request ids, the count of requests in work, deadlines, metrics of requests.
// Not:   reading requests and writing answers (see rest/front.ts, grpc/calls.ts), what resources do (see handlers/).
// R1. Nothing but the head of a request is looked at before the client is authorised.
// R2. Every request ends with exactly one answer, and its record has the code of that answer.
// R3. Long-running requests (watch, log, exec, proxy) have no deadline, and the server's end does not wait for them.
// Source: k8s.io/apiserver pkg/server/config.go DefaultBuildHandlerChain.

import { newBadRequest, newInternalError, newUnauthorized } from "@lenj/apimachinery";
import { type Clock, startDeadline, timeoutReason } from "@lenj/base";
import type { Auditor, AuditTrail } from "../audit/auditor.js";
import type { AuthenticationResult, Authenticator, Authorizer, AuthorizerAttributes, UserInfo } from "../auth/ports.js";
import { type FlowControl, Overloaded } from "./flow-control.js";
import { forbidden } from "./forbidden.js";
import { type Impersonator, wantedUserOf } from "./impersonation.js";
import type { Interceptors } from "./interception.js";
import { type Arrival, RequestRecord } from "./record.js";
import type { RequestMetrics } from "./request-metrics.js";
import { type Span, Timing, timings } from "./timing.js";

export interface PipelineOptions {
  readonly authenticator: Authenticator;
  readonly authorizer: Authorizer;
  readonly impersonator: Impersonator;
  readonly flowControl: FlowControl;
  readonly interceptors?: Interceptors;
  readonly allowAnonymous: boolean;
  /** The only ones that may be asked for without credentials; undefined: all. */
  readonly anonymousPaths?: readonly string[];
  readonly requestTimeoutMs: number;
  readonly auditor: Auditor;
  /** Begins the span of an authenticated request, if it is part of a trace. */
  readonly startSpan?: ((record: RequestRecord) => Span | undefined) | undefined;
  readonly metrics: RequestMetrics;
  readonly newAuditID: () => string;
  readonly clock: Clock;
}

/** How one front serves one request. */
export interface Service {
  /** Does what was asked and answers. The signal ends with the client and at the deadline. */
  dispatch(record: RequestRecord, signal: AbortSignal): Promise<void>;
  /** Answers with a failure, unless an answer has begun. Never throws. */
  refuse(record: RequestRecord, error: unknown): Promise<void>;
}

export const anonymousUser: UserInfo = { username: "system:anonymous", groups: ["system:unauthenticated"] };

/** Source: k8s.io/apiserver pkg/endpoints/handlers/rest.go requestTimeoutUpperBound. */
const writeTimeoutMaxMs = 34_000;
const singleWrites: ReadonlySet<string> = new Set(["create", "update", "patch", "delete"]);

export class Pipeline {
  #inFlight = 0;

  constructor(readonly options: PipelineOptions) {}

  /** Number of requests being worked on, long-running ones left out. */
  get inFlight(): number {
    return this.#inFlight;
  }

  async serve(arrival: Arrival, service: Service): Promise<void> {
    const { clock, metrics, newAuditID } = this.options;
    const startMs = clock.monotonicMs();
    const auditID = arrival.credentials.headers.get("audit-id")?.[0] || newAuditID();
    const record = new RequestRecord(arrival, auditID, clock.wallMs(), new Timing(clock));
    const isCounted = !record.isLongRunning;
    if (isCounted) this.#inFlight += 1;
    metrics.onRequestStart(record);
    let trail: AuditTrail | undefined;
    const openTrail = (): AuditTrail => {
      trail ??= this.options.auditor.open(record);
      record.audit = trail;
      return trail;
    };
    let problem: unknown;
    try {
      await this.#pass(record, service, openTrail);
    } catch (error) {
      problem = error;
      await service.refuse(record, error);
      record.isTerminated = error instanceof Overloaded || record.code === 504;
    } finally {
      openTrail().complete(problem);
      record.timing.span?.end((record.code ?? 0) >= 500, { "http.response.status_code": record.code ?? 200 });
      record.seat?.release();
      if (isCounted) this.#inFlight -= 1;
      metrics.onRequestEnd(record, (clock.monotonicMs() - startMs) / 1_000);
    }
  }

  async #pass(record: RequestRecord, service: Service, openTrail: () => void): Promise<void> {
    const { arrival, timing } = record;
    const { flowControl, interceptors, startSpan } = this.options;
    const deadline = record.isLongRunning ? undefined : this.#startDeadline(record);
    const signal = deadline?.signal ?? arrival.signal;
    try {
      timing.enter("authentication");
      const { user, warning, annotations = {} } = await this.#identify(arrival, signal);
      record.user = user;
      record.actor = user;
      timing.enter(undefined);
      timing.span = startSpan?.(record);
      openTrail();
      if (warning !== undefined) record.warnings.add(warning);
      for (const [key, value] of Object.entries(annotations)) record.audit.annotate(key, value);
      await this.#impersonate(record, user, signal);
      timing.enter("apf-queue-wait");
      record.seat = await flowControl.admit(record, signal);
      timing.enter("authorization");
      await this.#authorize(record, signal);
      timing.enter(undefined);
      const { info } = arrival;
      const isIntercepted = interceptors?.isEmpty === false && info.isResourceRequest;
      if (isIntercepted || info.verb === "watch") {
        record.intercepted = { info, user: record.actor, signal, beforeResponse: [] };
        if (isIntercepted) await interceptors.onRequest(record.intercepted);
      }
      await service.dispatch(record, signal);
    } finally {
      deadline?.cancel();
      timing.enter(undefined);
    }
  }

  #startDeadline({ arrival, timing }: RequestRecord): ReturnType<typeof startDeadline> {
    const { clock, requestTimeoutMs } = this.options;
    const { signal, expire } = arrival;
    const isWrite = arrival.info.isResourceRequest && singleWrites.has(arrival.info.verb);
    const timeoutMs = this.#timeoutOf(arrival, isWrite ? Math.min(requestTimeoutMs, writeTimeoutMaxMs) : requestTimeoutMs);
    const timer = expire && clock.after(timeoutMs, () => expire(timeoutReason()));
    const deadline = timer === undefined ? startDeadline(clock, timeoutMs, signal) : { signal, cancel: () => timer.cancel() };
    timing.deadlineMs = clock.monotonicMs() + timeoutMs;
    timings.set(deadline.signal, timing);
    return deadline;
  }

  /** Clients may want an answer sooner than the server has to give it. */
  #timeoutOf({ timeoutMs }: Arrival, limitMs: number): number {
    if (typeof timeoutMs === "object") throw newBadRequest(`invalid timeout specified in the request URL - ${timeoutMs.message}`);
    return timeoutMs !== undefined && timeoutMs > 0 && timeoutMs < limitMs ? timeoutMs : limitMs;
  }

  async #identify({ credentials, info }: Arrival, signal: AbortSignal): Promise<AuthenticationResult & { outcome: "authenticated" }> {
    const result = await this.options.authenticator.authenticate(credentials, signal);
    if (result.outcome === "authenticated") return result;
    const { allowAnonymous, anonymousPaths } = this.options;
    const mayBeAnonymous = allowAnonymous && (anonymousPaths === undefined || anonymousPaths.includes(info.path));
    if (result.outcome === "none" && mayBeAnonymous) return { outcome: "authenticated", user: anonymousUser };
    throw newUnauthorized("Unauthorized");
  }

  async #impersonate(record: RequestRecord, user: UserInfo, signal: AbortSignal): Promise<void> {
    const wanted = wantedUserOf(record.arrival.credentials.headers);
    if (wanted === undefined) return;
    record.timing.enter("impersonation");
    const demand = async (attributes: AuthorizerAttributes): Promise<void> => {
      const { decision, reason } = await this.options.authorizer.authorize(attributes, signal);
      if (decision !== "allow") throw forbidden(attributes, reason);
    };
    record.impersonation = await this.options.impersonator.impersonate(wanted, record.attributesFor(user), demand);
    record.actor = record.impersonation.user;
  }

  /** Throws StatusError Forbidden in upstream's words. */
  async #authorize(record: RequestRecord, signal: AbortSignal): Promise<void> {
    const attributes = record.attributesFor(record.actor);
    record.authorize = (verb) => this.#decide(record, { ...attributes, verb }, signal);
    await this.#decide(record, attributes, signal);
  }

  async #decide(record: RequestRecord, attributes: AuthorizerAttributes, signal: AbortSignal): Promise<void> {
    const result = await this.options.authorizer.authorize(attributes, signal);
    const isAllowed = result.decision === "allow";
    if (!isAllowed && result.problem !== undefined) {
      record.audit.annotate("authorization.k8s.io/reason", "internal error");
      throw newInternalError(new Error(result.problem));
    }
    record.audit.annotate("authorization.k8s.io/decision", isAllowed ? "allow" : "forbid");
    record.audit.annotate("authorization.k8s.io/reason", result.reason);
    if (!isAllowed) throw forbidden(attributes, result.reason);
  }
}
