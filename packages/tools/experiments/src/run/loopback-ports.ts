// The ports of the host that an experiment's checks and commands name. Pure.
import { type Command, checksOf, type Experiment } from "../experiment.js";

const loopbackPort = /(?:\blocalhost|\b127(?:\.\d+){3}|\[::1\]|\b0\.0\.0\.0)[: ](\d+)/g;

export function loopbackPortsOf(experiment: Experiment): number[] {
  // In a pod, localhost is the pod.
  const onHost = (_: string, value: unknown): unknown => {
    const command = value as Partial<Command> | null | undefined;
    return command?.argv === undefined ? value : command.in === undefined && command.argv.join(" ");
  };
  const text = JSON.stringify([experiment.setup, experiment.steps, experiment.clients, checksOf(experiment)], onHost);
  return [...new Set([...text.matchAll(loopbackPort)].map(([, port]) => Number(port)))];
}
