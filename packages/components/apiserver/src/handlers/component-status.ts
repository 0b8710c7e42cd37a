// ComponentStatus: made when asked for, from the health of the processes around this server.
// Source: pkg/registry/core/componentstatus.
import type { KubernetesObject } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import type { ComputedSource } from "./handler-context.js";

export interface ComponentHealth {
  readonly isHealthy: boolean;
  readonly message: string;
  readonly error: string;
}

/** Asks one process. Never rejects: what goes wrong is the answer. */
export type ComponentCheck = (signal: AbortSignal) => Promise<ComponentHealth>;

/** `components`: by the names of their ComponentStatus. */
export function componentStatuses(components: ReadonlyMap<string, ComponentCheck>): ComputedSource {
  return ({ name: wanted }, signal) =>
    Promise.all([...components].filter(([name]) => wanted === "" || name === wanted).map(([name, check]) => statusOf(name, check, signal)));
}

async function statusOf(name: string, check: ComponentCheck, signal: AbortSignal): Promise<KubernetesObject> {
  const { isHealthy, message, error } = await check(signal);
  const condition: corev1.ComponentCondition = {
    type: "Healthy",
    status: isHealthy ? "True" : "False",
    ...(message !== "" && { message }),
    ...(error !== "" && { error }),
  };
  const object: corev1.ComponentStatus = { metadata: { name }, conditions: [condition] };
  return object as KubernetesObject;
}
