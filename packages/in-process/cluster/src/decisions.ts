// What the controllers and the scheduler decided, and why: taken from what they log.
import type { Clock, LogFields, Logger } from "@lenj/base";

/** One decision of a controller or the scheduler, with its reason. */
export interface Decision {
  readonly atMs: number;
  /** "create", "patch", "delete", "bind", "wait", … */
  readonly verb: string;
  /** "replicasets.apps". */
  readonly resource: string;
  /** "default/web". */
  readonly object: string;
  readonly because: string;
}

/** Enough for hours of a busy cluster; the oldest go first. */
const decisionsMax = 10_000;

export class DecisionLog {
  readonly entries: Decision[] = [];
  readonly #startMs: number;

  constructor(readonly clock: Clock) {
    this.#startMs = clock.monotonicMs();
  }

  /** A logger that also hears the decisions among the lines that `logger` gets. */
  listen(logger: Logger): Logger {
    const note = (fields: LogFields = {}): void => {
      const decision = decisionOf(fields);
      if (decision === undefined) return;
      if (this.entries.length === decisionsMax) this.entries.shift();
      this.entries.push({ atMs: this.clock.monotonicMs() - this.#startMs, ...decision });
    };
    return {
      error: (message, fields) => logger.error(message, fields),
      warn: (message, fields) => logger.warn(message, fields),
      info: (message, fields) => {
        note(fields);
        logger.info(message, fields);
      },
      debug: (message, fields) => {
        note(fields);
        logger.debug(message, fields);
      },
      isDebugEnabled: true,
      child: (fields) => this.listen(logger.child(fields)),
    };
  }
}

const textOf = (value: unknown): string => (typeof value === "string" ? value : "");

function decisionOf(fields: LogFields): Omit<Decision, "atMs"> | undefined {
  const pod = textOf(fields["pod"]);
  if (fields["verb"] === "bind")
    return { verb: "bind", resource: "pods", object: pod, because: `${textOf(fields["node"])} has the highest score` };
  if (fields["verb"] === "wait") return { verb: "wait", resource: "pods", object: pod, because: textOf(fields["reason"]) };
  const because = textOf(fields["because"]);
  if (because === "") return undefined;
  const object = textOf(fields["object"]);
  return {
    verb: textOf(fields["verb"]) || "delete",
    resource: textOf(fields["resource"]) || "pods",
    object: object === "" ? pod : object,
    because,
  };
}
