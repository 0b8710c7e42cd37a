// What the shape of a lab or a Service keeps an experiment from showing. These are listed under "not checked".
import { resources } from "@lenj/client";
import type { Fault } from "@lenj/faults";
import type { ProcessStatus } from "@lenj/lab";
import type { corev1 } from "@lenj/proto/k8s";
import type { Experiment } from "../experiment.js";
import type { RunPorts } from "./ports.js";
import { addressOfCheck } from "./requests.js";
import { withDeadline } from "./waiting.js";

const listTimeoutMs = 10_000;

/** All load comes from one address, so such a Service keeps it on one pod. */
export async function stickyServices({ requests, probes, clients }: Experiment, { client, clock }: RunPorts): Promise<string[]> {
  const hosts = [
    ...requests.map(({ service, namespace }) => [service, namespace]),
    ...probes.map(({ check }) => [addressOfCheck(check), check.namespace]),
    ...clients.flatMap(({ forward, namespace }) => Object.values(forward).map((address) => [address, namespace])),
  ];
  const used = hosts.flatMap(([address, namespace]) => (address ? `${address.split(":")[0]}.${namespace}.` : []));
  if (used.length === 0) return [];
  const { items } = await withDeadline(clock, listTimeoutMs, (signal) => client.list<corev1.Service>(resources.services, { signal }));
  return items
    .filter(
      ({ metadata, spec }) =>
        spec?.sessionAffinity === "ClientIP" && used.some((host) => host.startsWith(`${metadata?.name}.${metadata?.namespace}.`)),
    )
    .map(({ metadata }) => `the other pods of Service ${metadata?.namespace}/${metadata?.name} (its sessionAffinity kept all load on one)`);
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
