// Who reports events by the thousand is refused before the store fills with them.
// Source: plugin/pkg/admission/eventratelimit.
import { type FieldError, FieldPath, formatFieldError, invalid, newPlainError, notSupported, StatusError } from "@lenj/apimachinery";
import type { Clock } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";
import { joinProblems } from "../../auth/problems.js";
import type { AdmissionAttributes, AdmissionPlugin } from "../ports.js";
import { isMadeOrChanged } from "./pod-write.js";
import type { EventLimit } from "./rules.js";

const bucketsMax = 4_096;

/** Who shares a limit, by its type. */
const sharers: Readonly<Record<string, (write: AdmissionAttributes) => string>> = {
  Server: () => "",
  Namespace: ({ namespace }) => namespace,
  User: ({ user }) => user.username,
  SourceAndObject: ({ object }) => {
    const { source = {}, involvedObject = {} } = (object ?? {}) as corev1.Event;
    const { kind, namespace, name, uid, apiVersion } = involvedObject;
    return [source.component, source.host, kind, namespace, name, uid, apiVersion].map((part) => part ?? "").join("");
  },
};

/** Throws Error that says what is wrong. */
export function readEventLimits({ limits = [] }: { readonly limits?: readonly EventLimit[] }): readonly EventLimit[] {
  const errors: FieldError[] = limits.length === 0 ? [invalid(FieldPath.of("limits"), limits, "must not be empty")] : [];
  for (const [i, { type, qps = 0, burst = 0, cacheSize = 0 }] of limits.entries()) {
    const at = FieldPath.of("limits").index(i);
    if (!Object.hasOwn(sharers, type)) errors.push(notSupported(at.child("type"), type, Object.keys(sharers)));
    if (burst <= 0) errors.push(invalid(at.child("burst"), burst, "must be positive"));
    if (qps <= 0) errors.push(invalid(at.child("qps"), qps, "must be positive"));
    if (type !== "Server" && cacheSize < 0) errors.push(invalid(at.child("cacheSize"), cacheSize, "must not be negative"));
  }
  if (errors.length > 0) throw new Error(joinProblems(errors.map(formatFieldError)));
  return limits;
}

export function eventRateLimit({
  clock,
  eventLimits = [],
}: {
  readonly clock: Clock;
  readonly eventLimits?: readonly EventLimit[];
}): AdmissionPlugin {
  const limiters = eventLimits.map((limit) => new Limiter(clock, limit));
  return {
    name: "EventRateLimit",
    handles: isMadeOrChanged,
    validate: (write) => {
      if (write.kind.group !== "" || write.kind.kind !== "Event" || write.dryRun) return;
      // Each counts the event, whatever the others say.
      const refusals = limiters.flatMap((limiter) => limiter.refusalOf(write) ?? []);
      if (refusals.length > 0) {
        const message = `Too many requests: ${joinProblems(refusals)}`;
        // Without Retry-After, so clients do not send the event again.
        throw new StatusError({ ...newPlainError(message).status, reason: "TooManyRequests", code: 429 });
      }
    },
  };
}

interface Bucket {
  left: number;
  atMs: number;
}

class Limiter {
  /** Those used last stand last. */
  readonly #buckets = new Map<string, Bucket>();

  constructor(
    private readonly clock: Clock,
    private readonly limit: EventLimit,
  ) {}

  refusalOf(write: AdmissionAttributes): string | undefined {
    const { type, qps, burst, cacheSize = 0 } = this.limit;
    const key = sharers[type]?.(write) ?? "";
    const nowMs = this.clock.monotonicMs();
    const { left, atMs } = this.#buckets.get(key) ?? { left: burst, atMs: nowMs };
    const room = Math.min(burst, left + ((nowMs - atMs) * qps) / 1_000);
    this.#buckets.delete(key);
    if (this.#buckets.size >= (cacheSize || bucketsMax)) this.#buckets.delete(this.#buckets.keys().next().value as string);
    this.#buckets.set(key, { left: room >= 1 ? room - 1 : room, atMs: nowMs });
    return room >= 1 ? undefined : `limit reached on type ${type} for key ${key}`;
  }
}
