// Starts and resets a unit.
//
// L1. The progress is stored before the first change and erased after the last, so an interrupted start or reset can be reset again.
// L2. A reset deletes only objects with the unit's label, and clears only faults that are newer than the start.
import type { KubeObject } from "@lenj/client";
import type { ActiveFault } from "@lenj/lab";
import { parseUnit } from "./file/parse-unit.js";
import type { LearnHost } from "./host.js";
import { observeNodes, restoreNodes } from "./nodes.js";
import { readProgress, writeProgress } from "./progress.js";
import { Runner } from "./runner.js";
import type { Unit, UnitFile } from "./unit.js";

const unitLabel = "lenj.dev/learn";
const recoveryMsMax = 120_000;

/** IDs start over when the lab restarts. */
const identityOf = ({ id, injectedAtMs }: ActiveFault): string => `${id}@${injectedAtMs}`;

/** Resets the current unit first. */
export async function startUnit(host: LearnHost, file: UnitFile, seed: number, signal: AbortSignal): Promise<Runner> {
  const unit = parseUnit(file, seed);
  if (unit.isLabOnly && !host.hasContainers) throw new Error(`Cannot start ${unit.name}: it needs a lab with real containers.`);
  await resetUnit(host, signal);
  const runner = new Runner(host, unit, signal);
  const [existing] = await runner.get<KubeObject>("namespace", unit.namespace);
  if (existing !== undefined) {
    if (existing.metadata?.labels?.[unitLabel] !== unit.name)
      throw new Error(`Cannot start ${unit.name}: the namespace ${unit.namespace} exists, and \`lenj learn\` did not create it.`);
    await deleteObjects(runner);
  }
  const before = { faults: (await host.lab.faults()).map(identityOf), nodes: await observeNodes(runner) };
  const progress = { file, seed, isSetUp: false, passed: [], hintsShown: {}, before };
  writeProgress(host, progress);
  const namespace = { apiVersion: "v1", kind: "Namespace", metadata: { name: unit.namespace, labels: { [unitLabel]: unit.name } } };
  await runner.kubectl(["create", "-f", "-"], JSON.stringify(namespace));
  // Admission rejects pods until their service account exists.
  await runner.retry(recoveryMsMax, async () => {
    if ((await runner.get("serviceaccount", "default")).length === 0)
      throw new Error(`Cannot start ${unit.name}: the controller manager is not working. See \`lenj status\`.`);
  });
  await runner.execute(unit.setup);
  const earlierNamespace = host.useNamespace(unit.namespace);
  writeProgress(host, { ...progress, isSetUp: true, earlierNamespace });
  return runner;
}

/** Returns the unit that was current. */
export async function resetUnit(host: LearnHost, signal: AbortSignal): Promise<Unit | undefined> {
  const progress = readProgress(host.state.read());
  if (progress === undefined) return undefined;
  const runner = new Runner(host, parseUnit(progress.file, progress.seed), signal);
  const faults = (await host.lab.faults()).filter((fault) => !progress.before.faults.includes(identityOf(fault)));
  if (faults.length > 0) await host.lab.clear({ ids: faults.map(({ id }) => id) });
  await runner.retry(recoveryMsMax, () => restoreNodes(runner, progress.before.nodes));
  try {
    await runner.execute(runner.unit.cleanup);
  } finally {
    // A broken Cleanup section must not keep its unit current forever.
    await deleteObjects(runner);
    if (progress.isSetUp) host.useNamespace(progress.earlierNamespace ?? "default");
    host.state.write("");
  }
  return runner.unit;
}

async function deleteObjects(runner: Runner): Promise<void> {
  const namesOf = async (...args: string[]): Promise<string[]> => (await runner.kubectl([...args, "-o", "name"])).match(/\S+/g) ?? [];
  const { name, namespace } = runner.unit;
  await runner.retry(recoveryMsMax, async () => {
    const types = (await namesOf("api-resources", "--namespaced=false", "--verbs=list,delete")).filter((type) => type !== "nodes");
    const objects = await namesOf("get", types.join(), "-l", `${unitLabel}=${name}`);
    if (objects.length === 0) return;
    await runner.kubectl(["delete", ...objects, "--wait=false", "--ignore-not-found"]);
    // A shell that runs as PID 1 ignores SIGTERM, and would use its whole grace period.
    if (objects.includes(`namespace/${namespace}`))
      await runner.tryKubectl(["delete", "pods", "--all", "--grace-period=1", "--wait=false"]);
    const remaining = await runner.poll(
      recoveryMsMax,
      () => namesOf("get", ...objects, "--ignore-not-found"),
      ({ length }) => length === 0,
    );
    if (remaining.length > 0)
      throw new Error(
        `Cannot reset ${name}: ${remaining[0]} is still being deleted. Look for finalizers with \`lenj why\`, and reset again.`,
      );
  });
}
