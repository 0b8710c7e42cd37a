// The ports of the host that an experiment's checks and commands name. Pure.
import type { Command, Experiment } from "../experiment.js";

const loopbackPort = /(?:\blocalhost|\b127(?:\.\d+){3}|\[::1\]|\b0\.0\.0\.0)[: ](\d+)/g;

export function loopbackPortsOf({ setup, steps, probes, clients, faults, random }: Experiment): number[] {
  // In a pod, localhost is the pod.
  const onHost = (_: string, value: unknown): unknown => {
    const command = value as Partial<Command> | null | undefined;
    return command?.argv === undefined ? value : command.in === undefined && command.argv.join(" ");
  };
  const conditions = [...faults.map(({ when }) => when), ...[...faults, ...(random?.choices ?? [])].map(({ until }) => until)];
  const text = JSON.stringify([setup, steps, steps.map(({ when }) => when), probes.map(({ check }) => check), clients, conditions], onHost);
  return [...new Set([...text.matchAll(loopbackPort)].map(([, port]) => Number(port)))];
}
