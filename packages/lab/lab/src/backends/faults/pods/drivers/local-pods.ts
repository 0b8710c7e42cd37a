import { type PodHost, RunningPod } from "./running-pod.js";
import type { SelectablePods } from "./select-pods.js";

/** A command may hang in a pod that is paused or partitioned. */
const commandSecondsMax = 5;

export const localPods = (host: PodHost): SelectablePods => ({
  client: host.client,
  hasNode: (name) => host.initPidOf(name) !== undefined,
  exec: async (pod, container, command) => (await RunningPod.find(host, pod)).exec(container || undefined, command, commandSecondsMax),
});
