import type { corev1 } from "@lenj/proto/k8s";

/** `warning` counts as success and is recorded as an event; `error` means that the probe had no result. */
export interface ProbeOutcome {
  readonly result: "success" | "warning" | "failure" | "error";
  readonly output: string;
}

export interface ProbeTarget {
  readonly container: corev1.Container;
  readonly podIP: string;
  readonly containerID: string;
}

/** Asks a container once how it is. Never rejects: failures are outcomes. */
export type Prober = (probe: corev1.Probe, target: ProbeTarget, timeoutMs: number) => Promise<ProbeOutcome>;
