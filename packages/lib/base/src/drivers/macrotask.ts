// Test frameworks replace the global function.
const later = setImmediate;

/** Runs `task` after all pending promise reactions, without a timer's delay. Tasks run in the order of the calls. */
export function queueMacrotask(task: () => void): void {
  later(task);
}
