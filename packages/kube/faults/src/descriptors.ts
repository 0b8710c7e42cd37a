// One descriptor for each fault. The CLI's commands, the keys of experiment files, the dashboard's actions and validation derive from it.
import { plural } from "@lenj/base";
import { apiFaultDescriptors } from "./api.js";
import {
  directions,
  diskErrors,
  type Fault,
  type FaultParameters,
  type FaultType,
  lossModes,
  processMatches,
  signals,
  tcpModes,
} from "./fault.js";
import { expectationOf, type FieldParameter, isValidValue, type Parameter } from "./parameter.js";
import { parsePodTarget, parseServiceAccountTarget, scopeOf, type TargetScope } from "./targets.js";
import { describeDNSFault, describeHTTPFault, dnsFaultParameters, httpFaultParameters } from "./traffic.js";

/** A host has a network address of its own: a node, or a control plane component. */
export type TargetKind = "process" | "process or node" | "node" | "host" | "pod" | "service account";

export interface FaultDescriptor<T extends FaultType = FaultType> {
  /** One line of help, in the imperative. */
  readonly summary: string;
  readonly target: TargetKind;
  readonly alsoTargets?: "pod" | "service account";
  readonly parameters: { readonly [Field in keyof FaultParameters<T>]-?: Parameter };
  /** Every parameter is optional, but at least one must be given. */
  readonly needsParameter?: true;
  /** The fault terminates the processes of its target. */
  readonly terminates?: true;
  /** What the fault did, to follow the name of its target. */
  readonly describe: (fault: Fault<T>, until: (verb: string) => string) => string;
  /** What clearing it did, to follow the name of its target. */
  readonly describeCleared: (fault: Fault<T>) => string;
}

const argument = { isRequired: true, isPositional: true } as const;
const mebibytes = (bytes: number): string => `${Math.round(bytes / 2 ** 20)} MiB`;
const listed = (...parts: readonly (string | false)[]): string => parts.filter((part) => part !== false).join(" and ");

const podOption = { scope: "pod", isModifier: true } as const;
const container: Parameter = { name: "container", unit: "text", ...podOption, help: "container names, comma-separated (default: all)" };
const oneProcess: Parameter = {
  name: "process",
  unit: "text",
  ...podOption,
  help: "affect only the process with this name, or whose command line matches this pattern, such as '*walsender*'",
};
const match: Parameter = {
  name: "match",
  unit: "choice",
  choices: processMatches,
  ...podOption,
  help: "if several processes match, affect the oldest, the newest or all (default: refuse, and list them)",
};
const direction: Parameter = {
  name: "direction",
  unit: "choice",
  choices: directions,
  ...podOption,
  help: "packets to affect: both (default), out or in",
};
const peers: Parameter = {
  name: "from",
  unit: "text",
  ...podOption,
  help: "affect only traffic with these pods, IP addresses or CIDRs, comma-separated; `pods` is all pods, `apiserver` the API, kind-NAME another cluster",
};
const correlationPercent: Parameter = {
  name: "correlation",
  unit: "percent",
  ...podOption,
  help: "chance that a packet is treated like the previous one",
};

const noted = (...notes: readonly (string | 0 | false | undefined)[]): string =>
  notes.some(Boolean) ? ` (${notes.filter(Boolean).join(", ")})` : "";
const directionNotes = { both: "", out: "outgoing packets only", in: "incoming packets only" } as const;
const trafficNotes = ({ from, direction = "both" }: FaultParameters<"partition">): string[] => [
  from ? `with ${from}` : "",
  directionNotes[direction],
];
const containerNote = ({ container, process, match }: FaultParameters<"pause">): string =>
  noted(container && `container ${container}`, process && `${match === "all" ? "every " : match ? `${match} ` : ""}process ${process}`);

export const faultDescriptors: { readonly [T in FaultType]: FaultDescriptor<T> } = {
  kill: {
    summary: "kill a process, or the containers of a pod; they are restarted",
    target: "process",
    alsoTargets: "pod",
    terminates: true,
    parameters: {
      signal: { name: "signal", unit: "choice", choices: signals, example: "SIGTERM", help: "signal to send (default SIGKILL)" },
      hold: { name: "hold", unit: "flag", help: "keep the process down until the fault is cleared" },
      deletePod: { name: "delete", unit: "flag", ...podOption, help: "delete the pod with no grace period" },
      container,
      process: oneProcess,
      match,
      damage: {
        name: "damage",
        unit: "text",
        ...podOption,
        help: "while the pod is down, damage one file that matches, such as /data/**/*.wal",
      },
      flipBits: { name: "flip", unit: "count", ...podOption, help: "number of bits to flip in that file (default 1)" },
      truncateBytes: { name: "truncate", unit: "bytes", ...podOption, help: "cut this much data from the end of that file instead" },
      seed: { name: "seed", unit: "count", ...podOption, help: "make the damage repeatable" },
    },
    describe: ({ target, signal = "SIGKILL", hold, deletePod, ...rest }, until) => {
      if (deletePod)
        return `deleted with no grace period; any running container was ${signal === "SIGKILL" ? "killed with" : "sent"} ${signal}`;
      if (rest.process !== undefined) return `was sent ${signal}${containerNote(rest)}`;
      const proviso = signal === "SIGKILL" ? "" : " if it exits";
      const restart = parsePodTarget(target) === undefined ? `it is started again${proviso}` : `its restartPolicy applies${proviso}`;
      const verb = signal === "SIGKILL" || scopeOf(target) === "lab" ? "killed with" : "was sent";
      return `${verb} ${signal}${containerNote(rest)}; ${hold ? `it stays down${proviso}${until("start")}` : restart}`;
    },
    describeCleared: ({ target }) => (parsePodTarget(target) === undefined ? "started by the lab" : "is no longer held down"),
  },
  pause: {
    summary: "pause a process (SIGSTOP), or all processes of a node or pod",
    target: "process or node",
    alsoTargets: "pod",
    parameters: {
      hold: { name: "hold", unit: "flag", scope: "lab", help: "do not restart the process if it exits while it is paused" },
      container,
      process: oneProcess,
      match,
    },
    describe: (fault, until) => `paused${until("resume")}${containerNote(fault)}`,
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
    summary: "power a node off: its processes and pods are killed at once, and volatile volumes lose what was not synced",
    target: "node",
    terminates: true,
    parameters: {
      graceful: { name: "graceful", unit: "flag", help: "shut the node down gracefully: pods terminate first, critical pods last" },
      keepCache: { name: "keepCache", unit: "flag", help: "keep the writes that were not synced" },
      lose: {
        name: "lose",
        unit: "choice",
        choices: lossModes,
        example: "torn",
        help: "how unsynced writes are lost: all, data (names are kept) or torn (a part is kept); the seed chooses by default",
      },
      seed: { name: "seed", unit: "count", help: "make the loss repeatable" },
    },
    describe: ({ graceful }) => (graceful ? "shut down gracefully" : "powered off"),
    describeCleared: () => "powered on",
  },
  partition: {
    summary: "drop all packets between a host or pod and its peers",
    target: "host",
    alsoTargets: "pod",
    parameters: {
      from: {
        name: "from",
        unit: "host",
        isPositional: true,
        help: "the other host, or kind-NAME for another cluster; for a pod, that or comma-separated pods, IP addresses, CIDRs, `pods` or `apiserver` (default: all others)",
      },
      oneWay: { name: "oneWay", unit: "flag", help: "drop only the packets that the target sends" },
      direction,
    },
    describe: ({ from = "all others", oneWay, direction = oneWay ? "out" : "both" }) =>
      `partitioned from ${from}${noted(directionNotes[direction])}`,
    describeCleared: ({ from = "all others" }) => `connected to ${from} again`,
  },
  delay: {
    summary: "add latency to a host's or pod's network, in both directions",
    target: "host",
    alsoTargets: "pod",
    parameters: {
      delayMs: { name: "latency", unit: "duration", ...argument, example: "100ms", help: "time added to each packet" },
      jitterMs: { name: "jitter", unit: "duration", ...podOption, help: "vary the latency by up to this much either way" },
      reorderPercent: {
        name: "reorder",
        unit: "percent",
        ...podOption,
        help: "share of packets that are not delayed and so overtake others",
      },
      correlationPercent,
      from: peers,
      direction,
    },
    describe: ({ delayMs, jitterMs, reorderPercent, ...rest }) =>
      `has ${delayMs} ms of network delay${noted(jitterMs && `${jitterMs} ms of jitter`, reorderPercent && `${reorderPercent}% reordered`, ...trafficNotes(rest))}`,
    describeCleared: () => "has no network delay any more",
  },
  loss: {
    summary: "drop a share of a host's or pod's packets, in both directions",
    target: "host",
    alsoTargets: "pod",
    parameters: {
      lossPercent: { name: "percent", unit: "percent", ...argument, example: "20%", help: "share of packets to drop" },
      duplicatePercent: { name: "duplicate", unit: "percent", ...podOption, help: "share of packets to deliver twice" },
      corruptPercent: { name: "corrupt", unit: "percent", ...podOption, help: "share of packets in which one bit is flipped" },
      correlationPercent,
      from: peers,
      direction,
    },
    describe: ({ lossPercent, duplicatePercent: twice, corruptPercent: corrupt, correlationPercent: linked, ...rest }) =>
      `has ${lossPercent}% packet loss${noted(twice && `${twice}% duplicated`, corrupt && `${corrupt}% corrupted`, linked && `${linked}% correlated`, ...trafficNotes(rest))}`,
    describeCleared: () => "has no packet loss any more",
  },
  bandwidth: {
    summary: "limit a host's or pod's bandwidth, in both directions",
    target: "host",
    alsoTargets: "pod",
    parameters: {
      rateBits: { name: "rate", unit: "bitrate", ...argument, example: "1mbit", help: "bits per second" },
      queueBytes: {
        name: "queue",
        unit: "bytes",
        ...podOption,
        help: "bytes that may wait before packets are dropped (default: 400ms of traffic)",
      },
      burstBytes: {
        name: "burst",
        unit: "bytes",
        ...podOption,
        help: "bytes that may pass at once after an idle time (default: 20ms of traffic, up to 32Ki)",
      },
      from: peers,
      direction,
    },
    describe: ({ rateBits, ...rest }) =>
      `has a bandwidth limit of ${rateBits < 1e6 ? `${rateBits / 1e3} kbit/s` : `${rateBits / 1e6} Mbit/s`}${noted(...trafficNotes(rest))}`,
    describeCleared: () => "has no bandwidth limit any more",
  },
  stress: {
    summary: "use up the CPU, memory or disk of a node or pod",
    target: "node",
    alsoTargets: "pod",
    needsParameter: true,
    parameters: {
      cpus: { name: "cpu", unit: "count", example: "1", help: "number of CPUs to keep busy" },
      memoryBytes: { name: "memory", unit: "bytes", example: "512Mi", help: "memory to allocate" },
      diskBytes: {
        name: "storage",
        unit: "bytes",
        scope: "lab",
        example: "1Gi",
        help: "disk space to fill; needs a lab started with --node-disk",
      },
      diskWriters: { name: "writers", unit: "count", scope: "pod", help: "number of processes that keep writing to the node's disk" },
      oomScoreAdj: {
        name: "oomScoreAdj",
        unit: "text",
        ...podOption,
        help: "of the process that holds the memory, from -1000 to 1000; below 0 needs root and a memory limit",
      },
      loadPercent: { name: "load", unit: "percent", ...podOption, help: "share of the time that each CPU is busy (default 100%)" },
      container: { ...container, help: "container names, comma-separated (default: the first)" },
    },
    describe: ({ cpus, loadPercent = 100, memoryBytes, diskBytes, diskWriters, ...rest }) =>
      `is under stress: ${listed(
        cpus !== undefined && plural(cpus, "busy CPU") + noted(loadPercent < 100 && `${loadPercent}% of the time`),
        memoryBytes !== undefined && `${mebibytes(memoryBytes)} of memory in use`,
        diskBytes !== undefined && `${mebibytes(diskBytes)} of disk space in use`,
        diskWriters !== undefined && plural(diskWriters, "disk writer"),
      )}${containerNote(rest)}`,
    describeCleared: () => "is no longer under stress",
  },
  "io-fault": {
    summary: "inject latency or errors into a process's disk writes (fsync) or a pod's volumes",
    target: "process",
    alsoTargets: "pod",
    needsParameter: true,
    parameters: {
      delayMs: {
        name: "latency",
        unit: "duration",
        example: "200ms",
        help: "time added to each fsync, or to each file operation of a pod",
      },
      error: {
        name: "error",
        unit: "choice",
        choices: diskErrors,
        example: "full",
        help: "fail each fsync, or the file operations of a pod: full is ENOSPC, broken is EIO",
      },
      errorNumber: { name: "errno", unit: "count", scope: "pod", help: "fail with this error number instead, up to 133" },
      volume: {
        name: "volume",
        unit: "text",
        ...podOption,
        help: "a volume's name, or a directory in the container (default: all writable volumes)",
      },
      path: { name: "path", unit: "text", ...podOption, help: "affect only files that match this pattern, such as /data/**/*.log" },
      methods: { name: "methods", unit: "text", ...podOption, help: "affect only these FUSE operations, such as read,write,fsync" },
      percent: { name: "percent", unit: "percent", ...podOption, help: "share of operations to affect (default 100%)" },
      container,
      dropDirty: {
        name: "dropDirty",
        unit: "flag",
        scope: "pod",
        help: "fail only an fsync of unsynced data, and drop that data; needs a volatile volume",
      },
    },
    describe: ({ delayMs, error, errorNumber: errno, dropDirty = false, volume, path = volume, methods, percent, container: only }) =>
      `has a disk that ${listed(error !== undefined && `is ${error}`, errno !== undefined && `fails with errno ${errno}`, delayMs !== undefined && `takes ${delayMs} ms longer`, dropDirty && "drops the data of a failed fsync")}${noted(path, methods, percent !== undefined && `${percent}% of operations`, only && `container ${only}`)}`,
    describeCleared: () => "has no I/O fault any more",
  },
  "dns-fault": {
    summary: "make a pod's DNS lookups fail or return wrong addresses",
    target: "pod",
    parameters: dnsFaultParameters,
    describe: describeDNSFault,
    describeCleared: () => "has no DNS fault any more",
  },
  "http-fault": {
    summary: "abort, delay or change the cleartext HTTP and gRPC requests that a pod receives or sends",
    target: "pod",
    parameters: httpFaultParameters,
    describe: describeHTTPFault,
    describeCleared: () => "has no HTTP fault any more",
  },
  "tcp-fault": {
    summary: "let a request reach a pod, and then reset or silence its TCP connection in place of the response",
    target: "pod",
    parameters: {
      port: { name: "port", unit: "count", isRequired: true, example: "5432", help: "the container's port" },
      after: {
        name: "after",
        unit: "text",
        help: "affect only requests that contain this text in any case, such as COMMIT; it must not be encrypted",
      },
      mode: {
        name: "mode",
        unit: "choice",
        choices: tcpModes,
        help: "reset (default), or silence: drop the connection's packets until the fault ends",
      },
      percent: { name: "percent", unit: "percent", help: "share of requests to affect (default 100%)" },
    },
    describe: ({ port, after, mode = "reset", percent }) =>
      `${mode === "reset" ? "resets" : "silences"} connections to port ${port} after a request${noted(after && `with ${after}`, percent !== undefined && `${percent}% of them`)}`,
    describeCleared: () => "has no TCP fault any more",
  },
  "clock-skew": {
    summary: "restart a process with a clock that is ahead or behind, or shift the clock of a running pod",
    target: "process",
    alsoTargets: "pod",
    parameters: {
      skewMs: { name: "offset", unit: "offset", ...argument, example: "5m", help: "5m is ahead, -5m is behind" },
      clocks: { name: "clocks", unit: "text", ...podOption, help: "clocks of clock_gettime(2), comma-separated (default CLOCK_REALTIME)" },
      container,
    },
    describe: ({ skewMs, clocks, container: only }) =>
      `has a clock that is ${Math.abs(skewMs) / 1_000} s ${skewMs > 0 ? "ahead" : "behind"}${noted(clocks !== "CLOCK_REALTIME" && clocks, only && `container ${only}`)}`,
    describeCleared: () => "has no clock skew any more",
  },
  ...apiFaultDescriptors,
};

export const faultTypes = Object.keys(faultDescriptors) as readonly FaultType[];

const untilCommand =
  ({ target }: Fault) =>
  (verb: string): string =>
    ` until \`lenj ${verb} ${target}\``;

/** `until` names the command that ends the fault. */
export const describeFault = <T extends FaultType>(fault: Fault<T>, until = untilCommand(fault as Fault)): string =>
  faultDescriptors[fault.type].describe(fault, until);

/** A fault that ends by itself, or has ended, needs no command to end it. */
export function describeInjected(injected: { fault: Fault; durationMs?: number; endedAtMs?: number; wasDown?: boolean }): string {
  const { fault, durationMs, endedAtMs, wasDown } = injected;
  const until = (durationMs ?? endedAtMs) === undefined ? untilCommand(fault) : () => "";
  return wasDown && fault.type === "kill"
    ? `was already down${containerNote(fault)}${fault.hold ? `; it stays down${until("start")}` : ""}`
    : describeFault(fault, until);
}

export const describeCleared = <T extends FaultType>(fault: Fault<T>): string => faultDescriptors[fault.type].describeCleared(fault);

export function parametersOf(type: FaultType): FieldParameter[] {
  return Object.entries<Parameter>(faultDescriptors[type].parameters).map(([field, parameter]) => ({ ...parameter, field }));
}

/** The parameters that apply to one kind of target. */
export const parametersIn = (scope: TargetScope, type: FaultType): FieldParameter[] =>
  parametersOf(type).filter((parameter) => (parameter.scope ?? scope) === scope);

/** The kinds of target that a fault has. */
export function scopesOf(type: FaultType): TargetScope[] {
  const { target, alsoTargets } = faultDescriptors[type];
  return [target === "pod" || target === "service account" ? target : "lab", ...(alsoTargets === undefined ? [] : [alsoTargets])];
}

const exclusiveFields: readonly (readonly string[])[] = [
  ["hold", "deletePod"],
  ["deletePod", "container"],
  ["oneWay", "direction"],
  ["error", "errorNumber"],
  ["graceful", "lose"],
  ["keepCache", "lose"],
  ["flipBits", "truncateBytes"],
  ...["signal", "deletePod", "container"].map((field) => ["damage", field]),
  ...["hold", "deletePod", "damage"].map((field) => ["process", field]),
  ...["methods", "delayMs"].map((field) => ["dropDirty", field]),
];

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
  const scope = scopeOf(target);
  if (scope !== "lab" && (parsePodTarget(target) ?? parseServiceAccountTarget(target)) === undefined)
    throw invalid(`target ${JSON.stringify(target)} must have the form ${target.split("/")[0]}/[NAMESPACE/]NAME`);
  const parameters = parametersIn(scope, type);
  const given = Object.entries(values).filter(([, value]) => value !== undefined && value !== false);
  const isGiven = ({ field }: FieldParameter): boolean => given.some(([name]) => name === field);
  for (const [field] of given) {
    const known = parametersOf(type).find((one) => one.field === field);
    if (known === undefined) throw invalid(`unknown parameter ${field}`);
    if ((known.scope ?? scope) !== scope)
      throw invalid(`${known.name} ${known.scope === "lab" ? `does not apply to a ${scope}` : `applies only to a ${known.scope}`}`);
  }
  for (const fields of exclusiveFields) {
    const both = parameters.filter((one) => fields.includes(one.field) && isGiven(one));
    if (both.length > 1) throw invalid(`${both.map(({ name }) => name).join(" and ")} cannot be combined`);
  }
  for (const parameter of parameters) {
    const value = values[parameter.field];
    if ((value !== undefined || parameter.isRequired) && !isValidValue(parameter, value))
      throw invalid(`${parameter.name} must be ${expectationOf(parameter)}`);
    if (parameter.unit === "host" && value === target) throw invalid(`${parameter.name} must not be ${target} itself`);
  }
  if ((values["flipBits"] ?? values["truncateBytes"]) !== undefined && values["damage"] === undefined)
    throw invalid("flip and truncate need damage, a pattern for the file");
  const effects = parameters.filter(({ isModifier }) => !isModifier);
  if (faultDescriptors[type].needsParameter && !effects.some(isGiven))
    throw invalid(`needs at least one of ${effects.map(({ name }) => name).join(", ")}`);
  return { type, target, ...Object.fromEntries(given) } as Fault;
}
