// Chooses the dead containers and sandboxes to garbage-collect. Upstream: kuberuntime_gc.go.
import type { PodRuntimeState } from "../../cri/core/runtime-state.js";

export interface Garbage {
  readonly containerIDs: string[];
  readonly sandboxIDs: string[];
}

/**
 * For an active pod: all dead containers except the newest of each name, which lastState and `logs --previous`
 * need; those that never started and have a successor; and empty dead sandboxes except the newest.
 * Of a pod that is gone: everything that does not run.
 */
export function planGarbage(runtime: PodRuntimeState, wanted: boolean): Garbage {
  const containerIDs: string[] = [];
  const [hasNewer, hasExited] = [new Set<string>(), new Set<string>()];
  const remaining = new Set<string>();
  for (const container of runtime.containers) {
    const { name, state } = container;
    const stays = state === "running" || (wanted && !(state === "exited" ? hasExited : hasNewer).has(name));
    hasNewer.add(name);
    if (state === "exited") hasExited.add(name);
    if (stays) remaining.add(container.sandboxID);
    else containerIDs.push(container.id);
  }
  const sandboxIDs = runtime.sandboxes
    .filter((sandbox, position) => !sandbox.ready && !remaining.has(sandbox.id) && !(wanted && position === 0))
    .map((sandbox) => sandbox.id);
  return { containerIDs, sandboxIDs };
}
