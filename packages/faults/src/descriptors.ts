// One descriptor for each fault. The CLI's commands, the keys of experiment files, the dashboard's actions and validation derive from it.
import { diskErrors, type Fault, type FaultParameters, type FaultType, signals } from "./fault.js";
import { expectationOf, type FieldParameter, isValidValue, type Parameter } from "./parameter.js";

/** A host has a network address of its own: a node, or a control plane component. */
export type TargetKind = "process" | "process or node" | "node" | "host";

export interface FaultDescriptor<T extends FaultType = FaultType> {
  /** One line of help, in the imperative. */
  readonly summary: string;
  readonly target: TargetKind;
  readonly parameters: { readonly [Field in keyof FaultParameters<T>]-?: Parameter };
  /** Every parameter is optional, but at least one must be given. */
  readonly needsParameter?: true;
  /** The fault terminates the processes of its target. */
  readonly terminates?: true;
  /** What the fault did, to follow the name of its target. */
  readonly describe: (fault: Fault<T>) => string;
  /** What clearing it did, to follow the name of its target. */
  readonly describeCleared: (fault: Fault<T>) => string;
}

const argument = { isRequired: true, isPositional: true } as const;
const mebibytes = (bytes: number): string => `${Math.round(bytes / 2 ** 20)} MiB`;
const listed = (...parts: readonly (string | false)[]): string => parts.filter((part) => part !== false).join(" and ");

export const faultDescriptors: { readonly [T in FaultType]: FaultDescriptor<T> } = {
  kill: {
    summary: "kill a process; the lab restarts it",
    target: "process",
    terminates: true,
    parameters: {
      signal: { name: "signal", unit: "choice", choices: signals, example: "SIGTERM", help: "signal to send (default SIGKILL)" },
      hold: { name: "hold", unit: "flag", help: "keep the process down until the fault is cleared" },
    },
    describe: ({ target, signal = "SIGKILL", hold }) =>
      `killed with ${signal}; ${hold ? `it stays down until \`lenj start ${target}\`` : "it is started again"}`,
    describeCleared: () => "started by the user",
  },
  pause: {
    summary: "pause a process (SIGSTOP), or all processes of a node",
    target: "process or node",
    parameters: { hold: { name: "hold", unit: "flag", help: "do not restart the process if it exits while it is paused" } },
    describe: ({ target }) => `paused until \`lenj resume ${target}\``,
    describeCleared: () => "resumed",
  },
  restart: {
    summary: "stop a process gracefully and start it again",
    target: "process",
    terminates: true,
    parameters: {},
    describe: () => "restarted",
    describeCleared: () => "restarted",
  },
  "power-off": {
    summary: "power a node off: its processes and pods are killed at once",
    target: "node",
    terminates: true,
    parameters: {
      graceful: { name: "graceful", unit: "flag", help: "shut the node down gracefully: pods terminate first, critical pods last" },
    },
    describe: ({ graceful }) => (graceful ? "shut down gracefully" : "powered off"),
    describeCleared: () => "powered on",
  },
  partition: {
    summary: "drop all packets between two hosts, or between one host and all others",
    target: "host",
    parameters: {
      from: { name: "from", unit: "host", isPositional: true, help: "the other host (default: all others)" },
      oneWay: { name: "oneWay", unit: "flag", help: "drop only the packets that the first host sends" },
    },
    describe: ({ from = "all others", oneWay }) => `partitioned from ${from}${oneWay ? " (outgoing packets only)" : ""}`,
    describeCleared: ({ from = "all others" }) => `connected to ${from} again`,
  },
  delay: {
    summary: "add latency to a host's network, in both directions",
    target: "host",
    parameters: { delayMs: { name: "latency", unit: "duration", ...argument, example: "100ms", help: "time added to each packet" } },
    describe: ({ delayMs }) => `has ${delayMs} ms of network delay`,
    describeCleared: () => "has no network delay any more",
  },
  loss: {
    summary: "drop a share of a host's packets, in both directions",
    target: "host",
    parameters: { lossPercent: { name: "percent", unit: "percent", ...argument, example: "20%", help: "share of packets to drop" } },
    describe: ({ lossPercent }) => `has ${lossPercent}% packet loss`,
    describeCleared: () => "has no packet loss any more",
  },
  bandwidth: {
    summary: "limit a host's bandwidth, in both directions",
    target: "host",
    parameters: { rateBits: { name: "rate", unit: "bitrate", ...argument, example: "1mbit", help: "bits per second" } },
    describe: ({ rateBits }) => `has a bandwidth limit of ${rateBits / 1e6} Mbit/s`,
    describeCleared: () => "has no bandwidth limit any more",
  },
  stress: {
    summary: "use up a node's CPU, memory or disk space",
    target: "node",
    needsParameter: true,
    parameters: {
      cpus: { name: "cpu", unit: "count", example: "1", help: "number of CPUs to keep busy" },
      memoryBytes: { name: "memory", unit: "bytes", example: "512Mi", help: "memory to allocate" },
      diskBytes: { name: "storage", unit: "bytes", example: "1Gi", help: "disk space to fill; needs a lab started with --node-disk" },
    },
    describe: ({ cpus, memoryBytes, diskBytes }) =>
      `is under stress: ${listed(
        cpus !== undefined && `${cpus} busy CPU${cpus === 1 ? "" : "s"}`,
        memoryBytes !== undefined && `${mebibytes(memoryBytes)} less memory`,
        diskBytes !== undefined && `${mebibytes(diskBytes)} less disk`,
      )}`,
    describeCleared: () => "is no longer under stress",
  },
  "io-fault": {
    summary: "inject latency or errors into a process's disk writes (fsync)",
    target: "process",
    needsParameter: true,
    parameters: {
      delayMs: { name: "latency", unit: "duration", example: "200ms", help: "time added to each fsync" },
      error: {
        name: "error",
        unit: "choice",
        choices: diskErrors,
        example: "full",
        help: "fail each fsync: full is ENOSPC, broken is EIO",
      },
    },
    describe: ({ delayMs, error }) =>
      `has a disk that ${listed(error !== undefined && `is ${error}`, delayMs !== undefined && `takes ${delayMs} ms longer`)}`,
    describeCleared: () => "has no I/O fault any more",
  },
  "clock-skew": {
    summary: "restart a process with a clock that is ahead or behind",
    target: "process",
    parameters: { skewMs: { name: "offset", unit: "offset", ...argument, example: "5m", help: "5m is ahead, -5m is behind" } },
    describe: ({ skewMs }) => `has a clock that is ${Math.abs(skewMs) / 1_000} s ${skewMs > 0 ? "ahead" : "behind"}`,
    describeCleared: () => "has no clock skew any more",
  },
  throttle: {
    summary: "make the api-server reject the requests of a scheduler, controller-manager or kubelet with 429 Too Many Requests",
    target: "process",
    parameters: {},
    describe: () => "is throttled by the api-server",
    describeCleared: () => "is no longer throttled",
  },
};

export const faultTypes = Object.keys(faultDescriptors) as readonly FaultType[];

export const describeFault = <T extends FaultType>(fault: Fault<T>): string => faultDescriptors[fault.type].describe(fault);
export const describeCleared = <T extends FaultType>(fault: Fault<T>): string => faultDescriptors[fault.type].describeCleared(fault);

export function parametersOf(type: FaultType): FieldParameter[] {
  return Object.entries<Parameter>(faultDescriptors[type].parameters).map(([field, parameter]) => ({ ...parameter, field }));
}

export class InvalidFaultError extends Error {
  override readonly name = "InvalidFaultError";
}

/** Checks a value of unknown origin. Parameters that are undefined or false are left out. Throws InvalidFaultError. */
export function toFault({ type: givenType, target, ...values }: Readonly<Record<string, unknown>>): Fault {
  const type = faultTypes.find((known) => known === givenType);
  if (type === undefined)
    throw new InvalidFaultError(`Unknown fault ${JSON.stringify(givenType)}: must be one of ${faultTypes.join(", ")}`);
  const invalid = (reason: string): Error => new InvalidFaultError(`Invalid ${type} fault: ${reason}`);
  if (typeof target !== "string" || target === "") throw invalid(`target must be the name of a ${faultDescriptors[type].target}`);
  const parameters = parametersOf(type);
  const given = Object.entries(values).filter(([, value]) => value !== undefined && value !== false);
  for (const [field] of given) if (!parameters.some((known) => known.field === field)) throw invalid(`unknown parameter ${field}`);
  for (const parameter of parameters) {
    const value = values[parameter.field];
    if ((value !== undefined || parameter.isRequired) && !isValidValue(parameter, value))
      throw invalid(`${parameter.name} must be ${expectationOf(parameter)}`);
    if (parameter.unit === "host" && value === target) throw invalid(`${parameter.name} must not be ${target} itself`);
  }
  if (faultDescriptors[type].needsParameter && given.length === 0)
    throw invalid(`needs at least one of ${parameters.map(({ name }) => name).join(", ")}`);
  return { type, target, ...Object.fromEntries(given) } as Fault;
}
