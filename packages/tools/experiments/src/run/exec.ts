import { parsePodTarget } from "@lenj/faults";
import type { LabClient } from "@lenj/lab";
import type { Command } from "../experiment.js";

/** The arguments of kubectl that run a command in a pod. Only a selection of pods needs `lab`. */
export async function execArguments(
  { argv, container, namespace, in: pod = "" }: Command & { readonly namespace: string },
  lab: LabClient | undefined,
  hasInput: boolean,
): Promise<string[]> {
  const found = typeof pod === "string" ? { namespace, name: pod } : parsePodTarget((await lab?.selectPods(pod))?.[0] ?? "");
  const flags = [`--namespace=${found?.namespace}`, "--quiet", `--container=${container ?? ""}`, `--stdin=${hasInput}`];
  return ["exec", ...flags, found?.name ?? "", "--", ...argv];
}
