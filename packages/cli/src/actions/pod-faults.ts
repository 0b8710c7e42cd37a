// Injects a fault into one pod by name, or into each pod of a selection.
import { type Fault, type PodSelection, parsePodTarget, qualifyTarget, scopeOf, toFault } from "@lenj/faults";
import type { Change } from "@lenj/lab/api/lab-client";
import { defined } from "@lenj/lab/api/messages";
import type { ProgramContext } from "../commands/context.js";
import { injectAll, injectFault } from "./faults.js";

export interface TargetOptions extends PodSelection {
  readonly fromSelector?: string;
  readonly for?: number;
}

/** `values` are the fault's type and parameters. */
export async function injectInto(
  context: ProgramContext,
  name: string,
  values: Readonly<Record<string, unknown>>,
  options: TargetOptions,
): Promise<void> {
  const { selector, pick, where, namedBy, seed, fromSelector } = options;
  const selection = defined({ selector, pick, where, namedBy, seed });
  const isSelection = name === "pods";
  if (!isSelection && Object.keys(selection).length > 0) throw new Error(`To select pods, use the target "pods" instead of "${name}"`);
  const named = qualifyTarget(isSelection ? "pod/any" : name, options.namespace);
  // Invalid parameters are reported before any command runs in a pod.
  const fault = toFault({ ...values, target: named });
  if (fromSelector !== undefined && scopeOf(named) !== "pod") throw new Error("--from-selector applies only to pods");
  if (options.namespace !== undefined && scopeOf(named) === "lab")
    throw new Error(`${name} is in no namespace. For a pod, write pod/${name}.`);
  const namespace = parsePodTarget(named)?.namespace;
  if (namespace === undefined) return await injectFault(context, fault, options.for);

  await context.change(async (lab) => {
    const container = options.container?.split(",")[0];
    const targets = isSelection ? await lab.selectPods({ ...selection, ...defined({ namespace, container }) }) : [named];
    const listed = "from" in fault ? fault.from.split(",").map((peer) => qualifyTarget(peer, options.namespace)) : [];
    const labelled = fromSelector === undefined ? [] : await lab.selectPods({ namespace, selector: fromSelector, pick: "all" });
    const others = labelled.filter((peer) => !targets.includes(peer));
    const faultOn = (target: string): Fault => {
      // If every peer is a target too, the targets are each other's peers.
      const peers = [...listed, ...(others.length > 0 ? others : labelled.filter((peer) => peer !== target))];
      if (fromSelector !== undefined && peers.length === 0) throw new Error(`--from-selector matches only ${target} itself`);
      return toFault({ ...fault, target, from: peers.join(",") || undefined });
    };
    const changes: Change[] = [];
    for (const result of await Promise.allSettled(targets.map(faultOn).map((one) => injectAll(lab, [one], options.for)))) {
      if (result.status === "fulfilled") changes.push(...result.value);
      else {
        process.stderr.write(`lenj: ${(result.reason as Error).message}\n`);
        process.exitCode = 1;
      }
    }
    return changes;
  });
}
