// Writes the statuses and Warning events of a plan.
//
// R1. A status that cannot be written now is written by a later plan: the change that caused the conflict leads to one.
// R2. A warning is recorded when it appears, again when a client changes the object, and again before its event expires.
import type { Clock, Logger, Random } from "@lenj/base";
import {
  type ApiClient,
  type EventRecorder,
  EventSink,
  isConflict,
  isNotFound,
  objectName,
  qualifiedResource,
  referenceTo,
} from "@lenj/client";
import { isSameStatus } from "@lenj/controller-runtime";
import type { StatusWrite, Warning } from "../core/objects.js";

/** Events expire after an hour. */
export const warnAgainMs = 20 * 60_000;

export interface ReporterOptions {
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

export class Reporter {
  readonly #options: ReporterOptions;
  readonly #sink: EventSink;
  readonly #recorder: EventRecorder;
  /** When each was last recorded. */
  #warnedAtMs = new Map<string, number>();
  /** By UID. A CRD drops the status fields that it does not know, so the stored status may never equal the planned one. */
  #written = new Map<string, { readonly resourceVersion: string | undefined; readonly status: object }>();

  constructor(options: ReporterOptions) {
    this.#options = options;
    this.#sink = new EventSink(options);
    this.#recorder = this.#sink.recorder("lenj-ingress");
  }

  /** R2. */
  warn(warnings: readonly Warning[]): void {
    const keyOf = ({ object: { metadata }, message }: Warning): string =>
      JSON.stringify([metadata?.uid, metadata?.generation, metadata?.annotations, metadata?.labels, message]);
    const current = new Map(warnings.map((one) => [keyOf(one), one]));
    const nowMs = this.#options.clock.wallMs();
    this.#warnedAtMs = new Map([...this.#warnedAtMs].filter(([key, atMs]) => current.has(key) && nowMs - atMs < warnAgainMs));
    for (const [key, warning] of current) {
      if (this.#warnedAtMs.has(key)) continue;
      this.#warnedAtMs.set(key, nowMs);
      this.#recorder.event(referenceTo(warning.object, warning), "Warning", warning.reason, warning.message);
    }
  }

  /** Tries all of them, then rejects with the first failure. */
  async write(statuses: readonly StatusWrite[], signal: AbortSignal): Promise<void> {
    const uids = new Set(statuses.map(({ object }) => object.metadata?.uid));
    this.#written = new Map([...this.#written].filter(([uid]) => uids.has(uid)));
    const failures: unknown[] = [];
    for (const write of statuses) {
      signal.throwIfAborted();
      // R1.
      await this.#writeOne(write, signal).catch((error: unknown) => isConflict(error) || isNotFound(error) || failures.push(error));
    }
    if (failures.length > 0) throw failures[0];
  }

  close(): Promise<void> {
    return this.#sink.close();
  }

  async #writeOne({ resource, object, status }: StatusWrite, signal: AbortSignal): Promise<void> {
    const { uid = "", resourceVersion } = object.metadata ?? {};
    const last = this.#written.get(uid);
    if (isSameStatus(object.status, status) || (last?.resourceVersion === resourceVersion && isSameStatus(last?.status, status))) return;
    const { client, logger } = this.#options;
    const { metadata } = await client.update(resource, { ...object, status }, { subresource: "status", signal });
    this.#written.set(uid, { resourceVersion: metadata?.resourceVersion, status });
    logger.info("Wrote status", { resource: qualifiedResource(resource), object: objectName(object) });
  }
}
