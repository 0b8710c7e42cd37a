// What the shape of a lab or a Service keeps an experiment from showing. These are listed under "not checked".
import { resources } from "@lenj/client";
import { type Fault, scopeOf } from "@lenj/faults";
import type { ActiveFault, ProcessStatus } from "@lenj/lab";
import type { corev1 } from "@lenj/proto/k8s";
import type { Experiment } from "../experiment.js";
import { abridge } from "../judge/findings.js";
import { hostsOfLoad } from "./bypass.js";
import type { RunPorts } from "./ports.js";
import { withDeadline } from "./waiting.js";

const listTimeoutMs = 10_000;

export const listServices = async ({ client, clock }: RunPorts): Promise<corev1.Service[]> =>
  (await withDeadline(clock, listTimeoutMs, (signal) => client.list<corev1.Service>(resources.services, { signal }))).items;

/** All load comes from one address, so such a Service keeps it on one pod. */
export async function stickyServices(experiment: Experiment, ports: RunPorts): Promise<string[]> {
  const used = hostsOfLoad(experiment);
  if (used.length === 0) return [];
  return (await listServices(ports))
    .filter(
      ({ metadata, spec }) =>
        spec?.sessionAffinity === "ClientIP" && used.some((host) => host.startsWith(`${metadata?.name}.${metadata?.namespace}.`)),
    )
    .map(
      ({ metadata }) =>
        `the other pods of Service ${metadata?.namespace}/${metadata?.name} (its sessionAffinity keeps all load on one at a time)`,
    );
}

/** In a compact lab, a fault on a process hits every component in it. */
export function sharedProcesses(faults: readonly Fault[], processes: readonly Pick<ProcessStatus, "name" | "pid">[]): string[] {
  const hit = faults.flatMap(({ type, target }) => (["kill", "pause", "restart"].includes(type) ? target : []));
  return processes.flatMap(({ name, pid }) => {
    const others = processes.filter((other) => pid && other.pid === pid && other.name !== name).map((other) => other.name);
    return hit.includes(name) && others.length > 0
      ? `${name} failing alone (${others.join(" and ")} shared its process and its faults)`
      : [];
  });
}

/** The faults that a step's command, a Chaos Mesh resource or someone else had in effect since `sinceMs`, a wall-clock time. */
export function foreignFaults(
  all: readonly ActiveFault[],
  ownSession: string,
  sinceMs: number,
  namespaces?: ReadonlySet<string | undefined>,
): string[] {
  const isNear = (target: string): boolean => scopeOf(target) === "lab" || (namespaces?.has(target.split("/")[1]) ?? true);
  const found = all.filter(
    ({ fault, session, endedAtMs = sinceMs }) => session !== ownSession && endedAtMs >= sinceMs && isNear(fault.target),
  );
  const names = abridge([...new Set(found.map(({ fault }) => `${fault.type} ${fault.target}`))]);
  return names.length === 0 ? [] : [`faults that were in effect but are not in the file's \`faults\`: ${names.join(", ")}`];
}

export const describePlainChaos = (name: string): string =>
  `${name} was applied as a plain object, so the run cannot tell whether that fault happened. List its file under \`faults\`, as \`chaos: FILE\`.`;

/** Only the readiness of pods is left to judge. */
export const unwatchedService = ({ requests, clients, probes, writes }: Experiment): string[] =>
  requests.length + clients.length === 0 &&
  writes === undefined &&
  probes.every(({ phases }) => phases.every((phase) => phase === "before"))
    ? ["whether any service responded (no load, and no probe that runs `during` or `after`)"]
    : [];
