// Converts between the lab's types and the messages of lenj.lab.v1. Faults convert by name, so a new fault needs nothing here. Pure.
import { defined } from "@lenj/base";
import { describeInjected, type Fault, type FaultType, faultTypes, parametersOf, scopeOf } from "@lenj/faults";
import type * as wire from "@lenj/proto/lab";
import type { ActiveFault, LabStatus } from "./control.js";
import { LabError } from "./errors.js";

const caseOf = (type: FaultType): string => type.replace(/-(.)/g, (_, letter: string) => letter.toUpperCase());

/** `from` is `peer` on the wire, because it is a keyword in Python. */
export function encodeFault({ type, target, ...parameters }: Fault): wire.Fault {
  const flags = parametersOf(type).flatMap(({ field, unit }) => (unit === "flag" ? [[field, false]] : []));
  const value = { ...Object.fromEntries(flags), ...parameters, ...("from" in parameters && { peer: parameters.from }) };
  return { target, type: { $case: caseOf(type), value } } as wire.Fault;
}

/** LabService validates the result. */
export function decodeFault(message: wire.Fault | undefined): Fault {
  const type = faultTypes.find((known) => caseOf(known) === message?.type?.$case);
  if (type === undefined) throw new LabError("INVALID_ARGUMENT", `The fault needs a type: one of ${faultTypes.join(", ")}`);
  const parameters = Object.entries(message?.type?.value ?? {})
    .filter(([, value]) => value !== undefined && value !== false)
    .map(([field, value]) => [field === "peer" ? "from" : field, value]);
  return { type, target: message?.target, ...Object.fromEntries(parameters) } as Fault;
}

export const encodeActiveFault = (active: ActiveFault): wire.ActiveFault =>
  ({ ...active, fault: encodeFault(active.fault) }) as wire.ActiveFault;
export const decodeActiveFault = ({ fault, ...rest }: wire.ActiveFault): ActiveFault =>
  ({ ...defined(rest), fault: decodeFault(fault) }) as ActiveFault;

export function encodeStatus(status: LabStatus): wire.LabStatus {
  return {
    ...status,
    backend: status.backend ?? "",
    isDiskFull: status.isDiskFull === true,
    processes: status.processes.map(({ pid, store, ...process }) => ({
      ...process,
      pid: pid ?? undefined,
      store: store && { ...store, alarms: [...store.alarms], fsyncP99Ms: store.fsyncP99Ms ?? undefined },
    })),
    nodes: [...status.nodes],
    faults: (status.faults ?? []).map(encodeActiveFault),
    endedFaults: (status.endedFaults ?? []).map(encodeActiveFault),
    cuts: status.cuts.map(([host, other, oneWay]) => ({ host, other, oneWay: oneWay !== undefined })),
    links: [...status.links],
    hosts: [...(status.hosts ?? [])],
    failedUndos: [...(status.failedUndos ?? [])],
    conditions: (status.conditions ?? []).map((condition) => ({ ...condition, lastError: condition.lastError })),
    problems: [...(status.problems ?? [])],
    problemDetails: (status.problemDetails ?? []).map((problem) => ({ ...problem, faultIds: [...(problem.faultIds ?? [])] })),
  };
}

export function decodeStatus({ isDiskFull, hosts, conditions, endedFaults, ...message }: wire.LabStatus): LabStatus {
  const faults = message.faults.map(decodeActiveFault);
  return {
    ...defined(message),
    ...(isDiskFull && { isDiskFull }),
    ...(hosts.length > 0 && { hosts }),
    ...(endedFaults.length > 0 && { endedFaults: endedFaults.map(decodeActiveFault) }),
    ...(conditions.length > 0 && { conditions: conditions.map(defined) }),
    processes: message.processes.map(({ pid = null, store, ...process }) => ({
      ...defined(process),
      pid,
      ...(store && { store: { ...store, fsyncP99Ms: store.fsyncP99Ms ?? null } }),
    })),
    nodes: message.nodes.map(defined),
    faults,
    cuts: message.cuts.map(({ host, other, oneWay }) => (oneWay ? [host, other, "one-way"] : [host, other])),
    links: message.links.map(defined),
    hardships: faults.flatMap((active) => hardshipOf(active, message.nodes)),
  } as LabStatus;
}

/** These show in the state of a process or node, or among the cuts and links. */
const visibleElsewhere: readonly FaultType[] = ["kill", "pause", "power-off", "partition", "delay", "loss", "bandwidth"];

function hardshipOf(active: ActiveFault, nodes: readonly wire.Node[]): [string, string][] {
  const { fault } = active;
  if (fault.type === "pause" && nodes.some(({ name }) => name === fault.target)) return [[fault.target, "is frozen"]];
  return scopeOf(fault.target) === "lab" && visibleElsewhere.includes(fault.type) ? [] : [[fault.target, describeInjected(active)]];
}
