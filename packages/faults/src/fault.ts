// The faults that Lenj can inject. To add one: extend `Fault`, describe it in descriptors.ts, add its message to
// proto/lenj/lab/v1/faults.proto, and implement it in the backends that can.

export const signals = ["SIGKILL", "SIGTERM", "SIGINT", "SIGHUP", "SIGQUIT", "SIGABRT"] as const;
/** "full" is ENOSPC, "broken" is EIO. */
export const diskErrors = ["full", "broken"] as const;

/** The parameters of each fault. descriptors.ts documents them. */
interface ParametersByType {
  kill: { signal?: (typeof signals)[number]; hold?: boolean };
  pause: { hold?: boolean };
  restart: Record<never, never>;
  "power-off": { graceful?: boolean };
  partition: { from?: string; oneWay?: boolean };
  delay: { delayMs: number };
  loss: { lossPercent: number };
  bandwidth: { rateBits: number };
  stress: { cpus?: number; memoryBytes?: number; diskBytes?: number };
  "io-fault": { delayMs?: number; error?: (typeof diskErrors)[number] };
  "clock-skew": { skewMs: number };
  throttle: Record<never, never>;
}

export type FaultType = keyof ParametersByType;
export type FaultParameters<T extends FaultType> = Readonly<ParametersByType[T]>;

/** A union that `type` discriminates; `Fault<"delay">` is one member. `target` names a process, node or host: "store-1", "node-2/kubelet". */
export type Fault<T extends FaultType = FaultType> = { [K in T]: { readonly type: K; readonly target: string } & FaultParameters<K> }[T];

/** The combined effect of the delay, loss and bandwidth faults on one host. */
export type LinkQuality = Partial<FaultParameters<"delay"> & FaultParameters<"loss"> & FaultParameters<"bandwidth">>;

/** Whether a fault stays until it is cleared. A restart, and a kill without `hold`, end by themselves. */
export const isLasting = (fault: Fault): boolean => (fault.type === "kill" ? fault.hold === true : fault.type !== "restart");

/** What a fault means when it is given a duration: a killed process stays down for that time. */
export const withDuration = (fault: Fault): Fault => (fault.type === "kill" ? { ...fault, hold: true } : fault);

/** Equal for faults that change the same setting, so that only one of them can be in effect at a time. */
export function settingOf(fault: Fault): string {
  const targets = fault.type === "partition" && fault.from !== undefined ? [fault.target, fault.from].sort() : [fault.target];
  return [fault.type, ...targets].join(" ");
}
