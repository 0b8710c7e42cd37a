// Brings a run to its steady state: the namespace, the manifests, the setup, and the load's first successes.
import type { Experiment } from "../experiment.js";
import { explainStartFailure } from "../journal/start-failure.js";
import { abridge, seconds } from "../judge/findings.js";
import { observeWorkloads, type Workload, type WorkloadObjects } from "../workloads.js";
import { Actions } from "./actions.js";
import { NoBaselineError } from "./baseline.js";
import { addressesOfLoad, disturbsDNS, namespacesOf } from "./bypass.js";
import { Checks } from "./checks.js";
import { JobWatch } from "./jobs.js";
import { Load } from "./load.js";
import { ensureNamespace } from "./manifests.js";
import { Owners } from "./owners.js";
import { describePolicies } from "./policies.js";
import type { RunPorts } from "./ports.js";
import { awaitWorkloads, describeStarting, listWorkloads } from "./recovery.js";
import { needsVolatileVolumes } from "./resolve-faults.js";
import { awaitEarlierPods } from "./terminating-pods.js";

export interface PrepareOptions {
  readonly experiment: Experiment;
  readonly ports: RunPorts;
  readonly seed: number;
  /** Called now and then with what delays the start. */
  readonly onWait: (reason: string) => void;
  readonly signal: AbortSignal;
}

export interface Prepared {
  readonly checks: Checks;
  readonly actions: Actions;
  readonly load: Load;
  readonly jobs: JobWatch;
  readonly owners: Owners;
  /** Of all namespaces, as they were just before the load began. */
  readonly all: WorkloadObjects;
}

/** `own` gets each resource that the caller must close, also if this fails. Throws NoBaselineError, or Error for a failed set-up. */
export async function prepareRun(
  { experiment, ports, seed, onWait, signal }: PrepareOptions,
  own: <T extends { close(): Promise<void> }>(resource: T) => T,
): Promise<Prepared> {
  const sinceWallMs = ports.clock.wallMs();
  const isVolatile = [...experiment.faults, ...(experiment.random?.choices ?? [])].some(({ faults }) => faults.some(needsVolatileVolumes));
  const session = own(await ports.lab.openSession(isVolatile ? { volatileNamespace: experiment.namespace ?? "" } : {}));
  own(ports.network);
  // The lab's proxy starts while the manifests are applied. Whatever needs it reports a failure.
  for (const { address } of addressesOfLoad(experiment)) ports.network.prepare(address).catch(() => {});
  if (disturbsDNS(experiment)) await ports.network.useClusterDNS?.();
  const checks = new Checks(ports);
  const actions = own(new Actions(ports, session, experiment.namespace));
  own({ close: () => actions.awaitApplies() });
  const where = { namespace: experiment.namespace ?? "default", ports, session, signal, onWait };
  await ensureNamespace(where);
  const awaitPods = (): Promise<void> => awaitEarlierPods(namespacesOf(experiment), ports, signal, onWait);
  await awaitPods();
  const jobs = own(new JobWatch(ports));
  await jobs.start();
  const earlier = new Map(observeWorkloads(await listWorkloads(ports)).map(({ uid, generation }) => [uid, generation]));
  const { uids: applied } = await actions.apply(experiment.manifests, where).catch((cause: Error) => {
    const text = cause.message.replace(/You must pass '--namespace=.*/, "Remove `namespace` from the experiment, or from that object.");
    throw new Error(`Cannot apply the experiment's manifests: ${text}`, { cause });
  });
  const load = own(new Load({ experiment, checks, session, seed, onWait: (text, cause) => onWait(checks.explain(text, cause)), signal }));
  const baseline = { clock: ports.clock, withinMs: experiment.readyWithinMs, signal, onWait };
  const [, late] = await Promise.all([load.prepareChecks(), awaitWorkloads(ports, ({ uid }) => applied.has(uid), baseline)]);
  for (const action of experiment.setup)
    await actions.perform(action, signal, onWait).catch((cause: Error) => {
      throw new Error(`The setup step "${action.name}" failed: ${cause.message}`, { cause });
    });
  // An operator or a setup step may have created or changed some.
  const isOwn = ({ uid, name, generation }: Workload): boolean =>
    applied.has(uid) ||
    ((!earlier.has(uid) || earlier.get(uid) !== generation) &&
      name.includes(experiment.namespace === undefined ? "" : ` ${experiment.namespace}/`));
  const awaitBaseline = async (): Promise<void> => {
    const hasWaited = late.length > 0 && experiment.setup.length === 0;
    const createsObjects = experiment.manifests.length + experiment.setup.length > 0;
    const unready = hasWaited ? late : createsObjects ? await awaitWorkloads(ports, isOwn, baseline) : [];
    if (unready.length > 0)
      throw new NoBaselineError(`After ${seconds(baseline.withinMs)}, ${abridge(unready.map(describeStarting)).join("; ")}`);
    await awaitPods();
    checks.obstacle = await describePolicies(experiment, ports);
    await load.prepare();
  };
  await awaitBaseline().catch(async (cause: Error) => {
    const details = signal.aborted ? "" : await explainStartFailure(where.namespace, sinceWallMs, ports).catch(() => "");
    throw new (cause instanceof NoBaselineError ? NoBaselineError : Error)(checks.explain(cause.message, cause) + details, { cause });
  });
  const all = await listWorkloads(ports);
  const owners = new Owners(experiment, ports);
  await owners.start(observeWorkloads(all));
  return { checks, actions, load, jobs, owners, all };
}
