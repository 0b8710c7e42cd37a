// Turns the roles and selectors of a planned fault into the targets that they mean now.
import { SeededRandom } from "@lenj/base";
import { type ResolveOptions, resolveChaos } from "@lenj/chaos-mesh";
import { expandNodeSets, type Fault, hasNodeSet, hitEachPacketOnce, pickCount, sample } from "@lenj/faults";
import type { FaultRecord } from "../record.js";
import { isRole, NoTargetError, type PlannedFault, resolveTarget } from "../schedule.js";
import { needsContainer, selectWithDownPods, takesAll } from "./down-pods.js";
import type { RunPorts } from "./ports.js";
import { listTimeoutMs } from "./recovery.js";
import { withDeadline } from "./waiting.js";

interface Listeners {
  readonly onUnmatched?: NonNullable<ResolveOptions["onUnmatched"]>;
  /** Gets the pods that are no targets only because they had no running container. */
  readonly onSkipped?: (pods: readonly string[]) => void;
}

export async function resolveFaults(planned: PlannedFault, ports: RunPorts, listeners: Listeners = {}): Promise<Fault[]> {
  const faults = hitEachPacketOnce(await resolveTargets(planned, ports, listeners));
  const status = faults.some(hasNodeSet) ? await ports.lab.status() : undefined;
  return faults
    .flatMap((fault) => (status && hasNodeSet(fault) ? expandNodeSets(fault, status) : fault))
    .map((fault) => (cutsDisks(fault) || (fault.type === "kill" && fault.damage) ? { seed: planned.seed + 1, ...fault } : fault));
}

export const needsVolatileVolumes = (fault: Fault): boolean => (fault.type === "io-fault" ? fault.dropDirty === true : cutsDisks(fault));

const cutsDisks = (fault: Fault): fault is Fault<"power-off"> => fault.type === "power-off" && !fault.graceful && !fault.keepCache;

async function resolveTargets(planned: PlannedFault, ports: RunPorts, { onUnmatched = () => {}, onSkipped }: Listeners): Promise<Fault[]> {
  const { lab, client, clock } = ports;
  const { faults, pods, peers, seed, chaos } = planned;
  if (chaos !== undefined)
    return await withDeadline(clock, listTimeoutMs, (signal) =>
      resolveChaos(chaos, { client, random: new SeededRandom(seed), signal, onUnmatched }),
    );
  let targets = [planned.target];
  if (pods !== undefined) {
    const { names, skipped } = await selectWithDownPods({ ...pods, seed }, faults.some(needsContainer), ports);
    targets = names;
    onSkipped?.(skipped);
  } else if (isRole(planned.target)) targets = [resolveTarget(planned.target, await lab.status(), new SeededRandom(seed))];
  if (Number(pods?.pick) > targets.length) onUnmatched(`${pods?.pick} pods at once (only ${targets.length} matched)`, false);
  if (peers === undefined) return targets.flatMap((target) => faults.map((fault) => ({ ...fault, target })));
  const { names: candidates } = await selectWithDownPods({ ...peers, pick: "all" }, !takesAll({ pick: "all", ...peers }), ports);
  // The targets form one side. If they are all of the peers, each is a side of its own.
  const others = candidates.filter((peer) => !targets.includes(peer));
  return targets.flatMap((target) => {
    const from = pickSome(others.length > 0 ? others : candidates.filter((peer) => peer !== target), peers.pick ?? "all", seed).join();
    if (from === "") throw new NoTargetError(`\`from\` selects no pod other than ${target}`);
    const { length } = from.split(",");
    if (Number(peers.pick) > length) onUnmatched(`${peers.pick} peers at once (only ${length} matched)`, false);
    return faults.map((fault) => ({ ...fault, target, from }));
  });
}

const pickSome = (candidates: readonly string[], pick: string, seed: number): string[] =>
  sample(candidates.toSorted(), pickCount(pick, candidates.length) ?? 0, new SeededRandom(seed));

/** Of pods, only those of a StatefulSet have the same name in another run. */
export function chosenTarget({ target, pods }: PlannedFault, [chosen = "", ...more]: readonly string[]): Pick<FaultRecord, "chosen"> {
  const isByChance =
    pods === undefined ? isRole(target) && target.includes("/random") : !pods.where && !pods.namedBy && /-\d{1,3}$/.test(chosen);
  return isByChance && more.length === 0 ? { chosen } : {};
}
