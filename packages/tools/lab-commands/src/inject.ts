// Injects a fault into a target by name, or into each pod of a selection.
import {
  describeCut,
  describeLosses,
  type Fault,
  hitEachPacketOnce,
  type PodSelection,
  parsePodTarget,
  qualifyTarget,
  scopeOf,
  toFault,
  withDuration,
} from "@lenj/faults";
import { type Change, defined, injectMembers, type LabClient } from "@lenj/lab";
import { changeLab, type LabContext } from "./context.js";

export interface TargetOptions extends PodSelection {
  readonly fromSelector?: string;
  readonly for?: number;
}

/** `values` are the fault's type and parameters. */
export async function injectInto(
  context: LabContext,
  name: string,
  values: Readonly<Record<string, unknown>>,
  options: TargetOptions,
): Promise<void> {
  const { selector, pick, where, namedBy, seed, fromSelector } = options;
  const isSelection = name === "pods";
  const isSeeded = values["type"] === "power-off" || values["damage"] !== undefined;
  const selection = defined({ selector, pick, where, namedBy, seed: isSeeded && !isSelection ? undefined : seed });
  if (!isSelection && Object.keys(selection).length > 0) throw new Error(`To select pods, use the target "pods" instead of "${name}"`);
  const defaultNamespace = options.namespace ?? (await context.namespace());
  const named = qualifyTarget(isSelection ? "pod/any" : name, defaultNamespace);
  // Invalid parameters are reported before any command runs in a pod.
  const fault = toFault({ ...values, target: named, ...(!isSeeded && { seed: undefined }) });
  if (fromSelector !== undefined && scopeOf(named) !== "pod") throw new Error("--from-selector applies only to pods");
  if (options.namespace !== undefined && scopeOf(named) === "lab")
    throw new Error(`${name} is in no namespace. For a pod, write pod/${name}.`);
  const namespace = parsePodTarget(named)?.namespace;
  if (namespace === undefined) return await injectFault(context, fault, options.for);

  await changeLab(context, async (lab) => {
    const container = options.container?.split(",")[0];
    const targets = isSelection ? await lab.selectPods({ ...selection, ...defined({ namespace, container }) }) : [named];
    const listed = "from" in fault ? fault.from.split(",").map((peer) => qualifyTarget(peer, defaultNamespace)) : [];
    const labelled = fromSelector === undefined ? [] : await lab.selectPods({ namespace, selector: fromSelector, pick: "all" });
    const others = labelled.filter((peer) => !targets.includes(peer));
    const faultOn = (target: string): Fault => {
      // If every peer is a target too, the targets are each other's peers.
      const peers = [...listed, ...(others.length > 0 ? others : labelled.filter((peer) => peer !== target))];
      if (fromSelector !== undefined && peers.length === 0) throw new Error(`--from-selector matches only ${target} itself`);
      return toFault({ ...fault, target, from: peers.join(",") || undefined });
    };
    const changes: Change[] = [];
    const faults = hitEachPacketOnce(targets.map(faultOn));
    for (const result of await Promise.allSettled(faults.map((one) => injectAndWait(context, lab, one, options.for)))) {
      if (result.status === "fulfilled") changes.push(...result.value);
      else {
        context.stderr(`lenj: ${(result.reason as Error).message}\n`);
        context.fail();
      }
    }
    return changes;
  });
}

export async function injectFault(context: LabContext, fault: Fault, forMs: number | undefined): Promise<void> {
  await changeLab(context, (lab) =>
    injectAndWait(context, lab, forMs === undefined ? fault : withDuration(fault), forMs).catch(async (error: unknown) => {
      const { type, target } = fault;
      if (type === "kill" || type === "restart")
        await refuseNode(lab, type, target, `lenj power-off ${target}${type === "restart" ? " --for 5s" : ""}`);
      throw error;
    }),
  );
  if (fault.type === "power-off" && forMs === undefined) context.stdout(`${await context.describeEviction()}\n`);
}

/** For a command that takes a process and has failed: throws a better error if its target is a node. */
export async function refuseNode(lab: LabClient, verb: string, target: string, command: string): Promise<void> {
  const status = await lab.status().catch(() => undefined);
  if (!status?.nodes.some(({ name }) => name === target)) return;
  const process = status.processes.find(({ name }) => name === `${target}/kubelet`);
  throw new Error(
    `Cannot ${verb} ${target}: it is a node, not a process. Use \`${command}\`${process ? `, or name a process such as ${process.name}` : ""}.`,
  );
}

/** In a Compose lab this waits for the duration, and the faults end at once if the command dies. A duration of 0 is none. */
async function injectAndWait(context: LabContext, lab: LabClient, fault: Fault, durationMs = 0): Promise<Change[]> {
  const options = durationMs > 0 ? { durationMs } : {};
  const session = durationMs > 0 && (await lab.capabilities()).backend === "compose" ? await lab.openSession() : undefined;
  const injected = await injectMembers(lab, fault, options, session);
  const changes = [...injected, ...(fault.type === "power-off" ? await readLosses(lab, injected) : [])];
  if (session === undefined) return changes;
  await context.sleep(durationMs);
  await session.close();
  const { failedUndos = [] } = await lab.status();
  return [...changes, ...failedUndos.map((text) => ({ subject: "lab", text }))];
}

/** One line for each volume, unless the node has no volatile one and the user has not asked for a loss. */
async function readLosses(lab: LabClient, injected: readonly { readonly id?: string }[]): Promise<Change[]> {
  const reports = await lab.faults({ ids: injected.flatMap(({ id }) => id ?? []), includeEnded: true });
  return reports.flatMap(({ fault, cut }) =>
    cut === undefined || (describeCut(cut).length === 0 && !("lose" in fault || "seed" in fault))
      ? []
      : describeLosses(cut).map((text) => ({ subject: `${fault.target}:`, text })),
  );
}
