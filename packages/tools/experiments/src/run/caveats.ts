// What the shape of a lab or a Service keeps an experiment from showing. These are listed under "not checked".
import { parseLabelSelector } from "@lenj/apimachinery";
import { resources } from "@lenj/client";
import { type Fault, scopeOf } from "@lenj/faults";
import type { ActiveFault, ProcessStatus } from "@lenj/lab";
import type { corev1 } from "@lenj/proto/k8s";
import type { Experiment } from "../experiment.js";
import { abridge } from "../judge/findings.js";
import { observeWorkloads, type WorkloadObjects } from "../workloads.js";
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

/** Such a probe looks at the namespace default, and may pass because it finds nothing there. */
export function probesInDefault({ probes }: Pick<Experiment, "probes">): string[] {
  return probes.flatMap(({ name, check }) => {
    const text = check.type === "run" && check.in === undefined && check.namespace !== "default" ? check.argv.join(" ") : "";
    return /\bkubectl\b/.test(text) && !/\s(-n|-A\b|--namespace|--all-namespaces|--raw)/.test(text)
      ? `the namespace ${check.namespace} in probe ${name} (its kubectl has no \`-n $LENJ_NAMESPACE\`)`
      : [];
  });
}

/** A command that checks its own pod can miss the one that a fault has broken. */
export function probesInOnePod({ probes }: Pick<Experiment, "probes">, all: WorkloadObjects): string[] {
  return probes.flatMap(({ name, check }) => {
    const place = check.type === "run" ? check.in : undefined;
    if (place === undefined) return [];
    const count =
      typeof place === "string"
        ? observeWorkloads(all).find((one) => one.name.endsWith(` ${check.namespace}/${place.split("/").at(-1)}`))?.desired
        : all.pods.filter(
            ({ metadata }) =>
              metadata?.namespace === (place.namespace ?? check.namespace) &&
              parseLabelSelector(place.selector ?? "").matches(metadata.labels),
          ).length;
    return (count ?? 0) > 1
      ? `whether probe ${name} passes in each of its ${count} pods (a check runs in one, which a fault may have spared)`
      : [];
  });
}

/** As when a pasted Chaos Mesh resource names its own namespace. */
export function faultsElsewhere(faults: readonly Fault[], { namespace }: Pick<Experiment, "namespace">): string[] {
  const others = faults.flatMap(({ target }) => (scopeOf(target) === "pod" && target.split("/")[1] !== namespace ? target : []));
  return namespace === undefined || others.length === 0
    ? []
    : [
        `whether the namespace ${namespace} depends on ${abridge([...new Set(others)], 3).join(", ")} (a fault's target in another namespace)`,
      ];
}

/** Only the readiness of pods is left to judge. */
export const unwatchedService = ({ requests, clients, probes, writes }: Experiment): string[] =>
  requests.length + clients.length === 0 &&
  writes === undefined &&
  probes.every(({ phases }) => phases.every((phase) => phase === "before"))
    ? ["whether any service responded (no load, and no probe that runs `during` or `after`)"]
    : [];
