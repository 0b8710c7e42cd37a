// `lenj up`: creates a lab, or restarts one after `lenj down` or a crash, and waits until it is ready.
import { existsSync } from "node:fs";
import { access, constants } from "node:fs/promises";
import { availableParallelism, totalmem } from "node:os";
import { isDeepStrictEqual } from "node:util";
import { coded, SystemClock } from "@lenj/base";
import { findProgram } from "@lenj/base/programs";
import { type Components, type LabConfig, type ProcessSpec, planTopology, quoteIfNeeded, rangesOf, realGroupsOf } from "@lenj/lab";
import { isRoot, probeControllers } from "@lenj/lab/backends";
import {
  checkNewStateDirectory,
  commandFor,
  findRepairedLab,
  kubeconfigVariableOf,
  type Lab,
  labPaths,
  readLabPid,
  withLabLock,
  writeLab,
} from "@lenj/lab/drivers";
import { findUpstream } from "../drivers/find-upstream.js";
import { type Progress, startProgress } from "../drivers/follow-start.js";
import { findChangedPullVariables } from "../drivers/pull-variables.js";
import { parseEgressVariable, parseOffVariable } from "../egress-options.js";
import { findContainerBackend, launcherOf } from "../launchers/choose.js";
import {
  type Backend,
  backendOf,
  checkUnchanged,
  describeEvictionChange,
  describeGroupChanges,
  describeUnenforcedLimits,
  describeUnusableNodePorts,
  type PlannedConfig,
  planConfig,
  rememberFlags,
  type UpFlags,
} from "../up-options.js";
import { describeUpstream } from "../upstream-options.js";
import { hasExamples } from "./examples.js";

interface UpOptions extends UpFlags {
  readonly state: string;
  /** Like LENJ_EGRESS=off: this start has no egress, and the lab keeps its setting. */
  readonly isEgressSuspended?: boolean;
}

/** `npm start` is a complete set-up, and gives a lab on any host. */
const isSetUp = (): boolean => process.env["LENJ_SET_UP"] === "1";

/** Throws Error for an unknown value. */
export const readSwitches = (egress?: boolean): { isEgressOff: boolean; isPullThroughOff: boolean } => ({
  isEgressOff: parseEgressVariable(process.env["LENJ_EGRESS"], egress),
  isPullThroughOff: parseOffVariable("LENJ_PULL_THROUGH", process.env["LENJ_PULL_THROUGH"]),
});

type StartOptions = UpOptions & {
  readonly timeout?: number;
  /** Runs first. No other command changes the lab between this and the start. */
  readonly prepare?: () => Promise<void>;
};

/** Starts the lab and prints each step. Throws Error with what the user has to change if it cannot. */
export async function up(options: StartOptions): Promise<void> {
  printNextSteps(await startLab(options, startProgress()));
}

/** Resolves when the lab is ready. */
export async function startLab({ timeout, prepare, ...given }: StartOptions, say: Progress): Promise<Lab> {
  const deadlineMs = timeout === undefined ? undefined : performance.now() + timeout * 1_000;
  const { lab, wasUp } = await withLabLock(given.state, async () => {
    await prepare?.();
    const started = await ensureStarted(given, say);
    await (await launcherOf(backendOf(started.lab.config))).complete?.(started.lab, say);
    return started;
  });
  // Without the lock, so that `lenj down` need not wait for a lab that never becomes ready.
  await (await launcherOf(backendOf(lab.config))).waitUntilReady(lab, say, { wasUp, deadlineMs });
  if (lab.config.backend === "process") say(describeFakePods(lab.config));
  return lab;
}

const describeFakePods = ({ runsOnlyExamples }: LabConfig): string =>
  runsOnlyExamples
    ? "its nodes are fake: the shipped examples are simulated, and other pods stay Pending. After the fix that `lenj doctor` shows, run `lenj down --purge` and start again"
    : "its nodes are fake: pods become Ready and Jobs complete, but no container runs";

async function ensureStarted(given: UpOptions, say: Progress): Promise<{ lab: Lab; wasUp: boolean }> {
  const { isEgressOff, isPullThroughOff } = readSwitches(given.egress);
  const options: UpOptions = { ...(isPullThroughOff && { pullThrough: false }), ...given };
  const existing = await findRepairedLab(options.state, say);
  if (existing === undefined) checkNewStateDirectory(labPaths(options.state).state);
  if (existing?.config.member !== undefined)
    throw new Error(`${options.state} holds a node that joined a lab on another host. Start it with \`lenj join\`.`);
  const wasUp = existing !== undefined && (await (await launcherOf(backendOf(existing.config))).isUp(existing));
  if (wasUp) {
    if (isPullThroughOff && given.pullThrough === undefined && existing.config.pullThrough !== false)
      throw new Error("LENJ_PULL_THROUGH is off, but the lab is up with pull-through. Unset the variable, or run `lenj down` first.");
    checkUnchanged(isEgressOff ? { ...options, egress: false } : options, existing.config);
    const config = rememberFlags(options, existing.config);
    if (!isDeepStrictEqual(config, existing.config)) writeLab({ ...existing, config });
    say("lab is already up");
    const changed = backendOf(config) === "namespaces" ? findChangedPullVariables(readLabPid(existing)) : [];
    if (changed.length > 0) say(`it was started with another ${changed.join(" and ")}: \`lenj down\` and \`lenj up\` apply the new value`);
  }
  return { lab: wasUp ? existing : await start(options, existing, say), wasUp };
}

async function start(options: UpOptions, existing: Lab | undefined, say: Progress): Promise<Lab> {
  const required = existing ? backendOf(existing.config) : (options.backend ?? (options.upstream === undefined ? undefined : "namespaces"));
  if (required !== undefined) {
    await (await launcherOf(required)).checkHost(say);
    return startOn(required, options, existing, say);
  }
  const found = await findContainerBackend(say);
  if ("backend" in found) return startOn(found.backend, options, undefined, say);
  if (!isSetUp())
    throw new Error(
      coded(
        "no-container-backend",
        `Cannot start a lab that runs containers.\n${found.problem}\n` +
          "For a control plane with fake nodes, whose pods run nothing, add --backend process.",
      ),
    );
  for (const line of found.problem.split("\n")) say(line);
  return startOn("process", { ...options, runsOnlyExamples: true }, undefined, say);
}

async function startOn(backend: Backend, options: UpOptions, existing: Lab | undefined, say: Progress): Promise<Lab> {
  const { state, isEgressSuspended = false, ...flags } = options;
  const controllers = backend === "namespaces" ? probeControllers() : [];
  const directory = flags.upstream ?? existing?.config.upstream?.directory;
  const host = {
    upstream: directory === undefined ? undefined : await findUpstream(directory, existing?.config.upstream),
    isRoot: isRoot(),
    isEgressOff: isEgressSuspended || readSwitches(flags.egress).isEgressOff,
    slirpProblem: backend === "namespaces" ? (await import("../launchers/egress.js")).slirpProblem() : undefined,
    hasMkfs: findProgram("mkfs.ext4") !== undefined,
    canOpenFuse: await access("/dev/fuse", constants.R_OK | constants.W_OK).then(
      () => true,
      () => false,
    ),
    hasContainerd: findProgram("containerd") !== undefined,
    hasCNIPlugins: existsSync("/usr/lib/cni/ptp"),
    hasCgroupV1: !existsSync("/sys/fs/cgroup/cgroup.controllers"),
    controllers,
    hasCgroups: controllers.includes("memory") && controllers.includes("cpu"),
    cpus: availableParallelism(),
    memoryBytes: totalmem(),
    nowMs: new SystemClock().wallMs(),
  };
  const config = planConfig(existing === undefined ? { backend, ...flags } : flags, existing?.config, host);
  for (const line of describeUpstream(config)) say(line);
  for (const line of [...describeUnenforcedLimits(config, host), ...describeGroupChanges(config, existing?.config)]) say(line);
  for (const line of [...describeEvictionChange(config, existing?.config), ...describeUnusableNodePorts(config)]) say(line);
  if (config.pullThrough === false && existing !== undefined && existing.config.pullThrough !== false)
    say("pull-through is off from now on, until `lenj up --pull-through`");
  // Every process of the lab inherits the variable.
  const checked = await withCheckedComponents(config, state, existing?.config.components);
  if (checked.components !== undefined && backend === "namespaces") {
    const { checkAddressRanges, describeKubeletLimits } = await import("../lab-file/drivers/check-components.js");
    const [services] = rangesOf(config).services;
    for (const line of checkAddressRanges(checked.components, existing && (existing.config.components ?? {}), services)) say(line);
    const areNew = !isDeepStrictEqual(existing?.config.components, checked.components);
    const lab = {
      areNew,
      hasFakeNodes: config.fakeNodes !== undefined || realGroupsOf(config.nodeGroups).length < (config.nodeGroups ?? []).length,
      controllers,
      areRegistered: existing !== undefined && areNew,
    };
    for (const line of describeKubeletLimits(checked.components, lab)) say(line);
  }
  return (await launcherOf(backend)).start({ state, flags, config: checked, existing, say });
}

/** Throws Error if a lab with these settings could not start, because files that they name are gone or wrong. */
export async function checkSettingFiles(config: PlannedConfig, state: string): Promise<void> {
  await withCheckedComponents(config, state, config.components);
  if (config.mounts !== undefined) (await import("@lenj/lab/backends")).checkMounts(config);
}

async function withCheckedComponents(config: PlannedConfig, state: string, remembered: Components | undefined): Promise<PlannedConfig> {
  if (config.components === undefined) return config;
  const { checkComponents, checkEvictionFlags, describeIgnoredFlags } = await import("../lab-file/drivers/check-components.js");
  const { describeReplacedWiring, effectiveComponents } = await import("@lenj/lab");
  const plan = (components: Components): readonly ProcessSpec[] =>
    planTopology({ ...config, components, id: "", ports: { apiserver: 0, grpc: 0, stores: [] } }, labPaths(state)).processes;
  const components = checkComponents(config.components, plan(config.components), remembered);
  for (const line of [
    ...describeIgnoredFlags(effectiveComponents({ ...config, components })),
    ...describeReplacedWiring(components, plan({})),
  ])
    process.stderr.write(`Warning: ${line}.\n`);
  if (config.evictionAfterSeconds !== undefined) checkEvictionFlags(components);
  return { ...config, components };
}

function printNextSteps(lab: Lab): void {
  const directory = process.env["INIT_CWD"] ?? process.cwd();
  const kubeconfig = kubeconfigVariableOf(lab.paths);
  const [{ ingress, registry }, lenj] = [lab.config.ports, commandFor(lab.paths.state)];
  const steps = [
    process.platform === "win32"
      ? `$env:KUBECONFIG = '${kubeconfig.replaceAll("'", "''")}'`
      : `export KUBECONFIG=${quoteIfNeeded(kubeconfig)}`,
    "kubectl get nodes",
    ...(hasExamples(directory) ? [] : ["npx lenj examples      copy example manifests to this directory"]),
    "kubectl apply -f examples/deployment.yaml",
    `npx ${lenj} dashboard     watch the lab and inject faults in the browser`,
    ...(ingress === undefined ? [] : [`http://127.0.0.1:${ingress[0]}  Ingresses and Gateways, by host name (HTTPS: port ${ingress[1]})`]),
    ...(registry === undefined ? [] : [`${`localhost:${registry}`.padEnd(22)} image registry: push your images here`]),
    `npx ${lenj} status        show processes, store roles and nodes`,
    `npx ${lenj} kill store-1  kill a process and watch the cluster recover`,
    `npx ${lenj} down          stop the lab (--purge also deletes its state)`,
  ];
  process.stdout.write(`\nNext steps:\n${steps.map((step) => `  ${step}\n`).join("")}`);
}
