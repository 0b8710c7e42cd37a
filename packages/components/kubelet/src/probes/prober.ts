import type { Clock } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";
import type { Header, Sender } from "./core/http-request.js";

/** `warning` counts as success and is recorded as an event; `error` means that the probe had no result. */
export interface ProbeOutcome {
  readonly result: "success" | "warning" | "failure" | "error";
  readonly output: string;
  /** Of an error: what its Event calls the result. Default: "unknown". */
  readonly state?: "failure";
}

export interface ProbeTarget {
  readonly container: corev1.Container;
  readonly podIP: string;
  readonly containerID: string;
}

/** Asks a container once how it is. Never rejects: failures are outcomes. */
export type Prober = (probe: corev1.Probe, target: ProbeTarget, timeoutMs: number) => Promise<ProbeOutcome>;

export interface ProbeRequest {
  /** "http:" or "https:". */
  readonly protocol: string;
  readonly host: string;
  readonly port: number;
  readonly path: string;
  /** All that are sent, in their order. */
  readonly headers: readonly Header[];
  readonly sender: Sender;
  readonly signal: AbortSignal;
}

export interface ProbeReply {
  readonly code: number;
  readonly body: string;
  /** Why the body could not be read. */
  readonly bodyProblem?: string;
  readonly location: string | undefined;
}

/** How probes and hooks reach pods. Errors have a `code` such as ECONNREFUSED. */
export interface ProbeNetwork {
  readonly clock: Clock;
  get(request: ProbeRequest): Promise<ProbeReply>;
  /** Opens a TCP connection and closes it. */
  connect(host: string, port: number, signal: AbortSignal): Promise<void>;
  probeGRPC(host: string, port: number, service: string, timeoutMs: number): Promise<ProbeOutcome>;
}
