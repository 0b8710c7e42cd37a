import type { Change } from "../core/cluster-events.js";

/** An informer's handlers for objects that are added or updated. */
export const onChange = <T>(
  handle: (change: Change<T> & { readonly after: T }) => void,
): { onAdd(after: T): void; onUpdate(before: T, after: T): void } => ({
  onAdd: (after) => handle({ after }),
  onUpdate: (before, after) => handle({ before, after }),
});
