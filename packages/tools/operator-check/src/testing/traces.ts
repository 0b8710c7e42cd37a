// Builds the inputs of the core's tests.
import type { KubeObject } from "@lenj/client";
import type { Trace } from "../core/trace.js";

export const objectOf = (kind: string, name: string, content: object = {}, metadata: object = {}): KubeObject => ({
  kind,
  metadata: { namespace: "default", name, uid: `${kind} ${name}`, ...metadata },
  ...content,
});

/** Stage n spans the revisions from 10n to 10n + 10. */
export const traceOf = (states: readonly (readonly KubeObject[])[], parts: Partial<Trace> = {}): Trace => ({
  stages: states.map((objects, step) => ({
    step,
    objects,
    deleted: [],
    revisionBefore: 10 * step,
    revisionAfter: 10 * step + 10,
    silenceMsMax: 0,
    drift: [],
  })),
  writes: [],
  reads: [],
  events: [],
  initialWatches: [],
  staleReadable: [],
  hasLeaderElection: false,
  accesses: [],
  passedCount: 0,
  isTriggered: false,
  symptoms: [],
  isUndecided: false,
  delayMsMax: 0,
  noise: [],
  accepted: [],
  story: [],
  ...parts,
});
