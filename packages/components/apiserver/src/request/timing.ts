// Where the time of one request goes, for the latency objective, the audit log and traces. Callees find it by the request's signal.
// Source: k8s.io/apiserver pkg/endpoints/request/webhook_duration.go.
import type { Clock } from "@lenj/base";

/** The names of upstream's annotations. */
export type Stage =
  "authentication" | "impersonation" | "apf-queue-wait" | "authorization" | "mutating-webhook" | "validating-webhook" | "etcd";

export type Attributes = Readonly<Record<string, string | number>>;

export interface Span {
  /** Make the server that is called continue the trace. */
  readonly headers: Readonly<Record<string, string>>;
  /** Begins the span of a call to another server. */
  child(name: string, attributes: Attributes): Span;
  end(hasFailed: boolean, attributes?: Attributes): void;
}

interface Spent {
  /** Calls in flight. Parallel calls count once. */
  calls: number;
  sinceMs: number;
  totalMs: number;
}

export class Timing {
  /** On the monotonic clock. */
  deadlineMs = Number.POSITIVE_INFINITY;
  span: Span | undefined;
  readonly #spent = new Map<Stage, Spent>();
  #stage: Stage | undefined;

  constructor(private readonly clock: Clock) {}

  get stages(): (readonly [Stage, ms: number])[] {
    return [...this.#spent].map(([stage, { totalMs }]) => [stage, totalMs]);
  }

  /** In queues and webhooks, which the latency objective leaves out. */
  get waitedMs(): number {
    return waits.reduce((sum, stage) => sum + (this.#spent.get(stage)?.totalMs ?? 0), 0);
  }

  /** Ends the present stage of the pipeline, and begins the next. */
  enter(stage: Stage | undefined): void {
    if (this.#stage !== undefined) this.#count(this.#stage, -1);
    this.#stage = stage;
    if (stage !== undefined) this.#count(stage, 1);
  }

  /** Times a call to another server, which `send` makes with the given headers. */
  async call<T>(stage: Stage, name: string, attributes: Attributes, send: (headers?: Span["headers"]) => Promise<T>): Promise<T> {
    const span = this.span?.child(name, attributes);
    let hasFailed = true;
    this.#count(stage, 1);
    try {
      const result = await send(span?.headers);
      hasFailed = false;
      return result;
    } finally {
      this.#count(stage, -1);
      span?.end(hasFailed);
    }
  }

  #count(stage: Stage, change: 1 | -1): void {
    const nowMs = this.clock.monotonicMs();
    const spent = this.#spent.get(stage);
    if (spent === undefined) return void this.#spent.set(stage, { calls: 1, sinceMs: nowMs, totalMs: 0 });
    if (spent.calls > 0) spent.totalMs += nowMs - spent.sinceMs;
    spent.sinceMs = nowMs;
    spent.calls += change;
  }
}

const waits: readonly Stage[] = ["apf-queue-wait", "mutating-webhook", "validating-webhook"];

/** Of the requests that have a deadline, and so a signal of their own. */
export const timings = new WeakMap<AbortSignal, Timing>();
