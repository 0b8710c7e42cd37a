// Checks the settings of components before a lab starts, so that a mistake is an error and not a process that keeps exiting.

import { execFileSync } from "node:child_process";
import { existsSync, statSync } from "node:fs";
import { isDeepStrictEqual } from "node:util";
import { parseYAML } from "@lenj/apimachinery/yaml";
import { emulationProblems } from "@lenj/apiserver/emulation";
import { forbiddenLabels } from "@lenj/apiserver/node-labels";
import { addressIn, getOrInsert } from "@lenj/base";
import { readConfiguration } from "@lenj/kubelet/config-file";
import { type ComponentSettings, type Components, flagOf, flagValue, isReplaceable, kindOfComponent, type ProcessSpec } from "@lenj/lab";
import { ownProgram, readUserText } from "@lenj/lab/drivers";
import { isHarmlessKubeletField, kubeletFlagOf } from "../../kind/kubelet-fields.js";
import { flagValueOf, isPathFlag } from "../components.js";
import { settingsPattern } from "../conversion.js";
import { mappingOf, meaningOf } from "../yaml-values.js";

const helpOfKind = new Map<string, string>();

const hasFlag = (component: string, flag: string): boolean => typeOfFlag(component, flag) !== undefined;

/** Whether Lenj's component accepts the flag only so that upstream's command lines work. */
const isIgnored = (component: string, flag: string): boolean => /^Accepted.* and ignored/.test(helpOfFlag(component, flag)?.[3] ?? "");

/** Of the ignored flags: diagnostics, the tuning of etcd's files, and values that ask for what Lenj does anyway. */
const harmlessIgnored = settingsPattern(
  "(experimental-)?(enable-pprof|metrics|log-.+|.*distributed-tracing.*)=.*",
  "(experimental-)?(max-(snapshots|wals)|(backend|compaction|bootstrap-defrag|snapshot-catchup)-.+|memory-mlock|unsafe-no-fsync)=.*",
  "(pre-vote|initial-election-tick-advance|socket-reuse-address|experimental-enable-lease-checkpoint.*)=(true)?",
  "fail-swap-on=false",
  "(enable-aggregator-routing|pod-infra-container-image)=.*",
);

export const honoursFlag = (component: string, flag: string, value: string): boolean =>
  hasFlag(component, flag) && (!isIgnored(component, flag) || harmlessIgnored.test(`${flag}=${meaningOf(value) ?? ""}`));

export const takesText = (component: string, flag: string): boolean =>
  !/^(|u?int\d*|float\d*)$/.test(typeOfFlag(component, flag) ?? "string");

/** As Lenj's component lists it in its help: "" for a boolean. */
const typeOfFlag = (component: string, flag: string): string | undefined => helpOfFlag(component, flag)?.[2];

/** The flag's name, type and description. */
function helpOfFlag(component: string, flag: string): RegExpMatchArray | undefined {
  const kind = kindOfComponent(component) ?? component;
  const help = getOrInsert(helpOfKind, kind, () => execFileSync(process.execPath, [ownProgram(kind), "--help"], { encoding: "utf8" }));
  return [...help.matchAll(/^ {1,6}--([\w-]+) ?(\w*).*\s+(.*)/gm)].find(([, name]) => name === flag);
}

/** One line for each ignored flag that {@link checkComponents} lets through: it is harmless, or the lab already had it. */
export function describeIgnoredFlags(components: Components): string[] {
  return Object.entries(components).flatMap(([name, { args = [], binary = components[kindOfComponent(name) ?? ""]?.binary }]) =>
    [...new Set(args.map(flagOf))]
      .filter((flag) => binary === undefined && isIgnored(name, flag))
      .map((flag) => `${name} ignores --${flag} (see docs/reference/components.md)`),
  );
}

/**
 * Throws Error for the first problem. Returns the settings with the `omittedFlags` of today's configuration files.
 * What is `remembered` for a node or replica that has been removed stays, in case it returns.
 */
export function checkComponents(components: Components, processes: readonly ProcessSpec[], remembered: Components = {}): Components {
  const check = ([name, settings]: [string, ComponentSettings]): [string, ComponentSettings] => {
    try {
      const matching = processes.filter((spec) => spec.name === name || spec.kind === name);
      if (matching.length === 0 && /\/|-\d+$/.test(name) && isDeepStrictEqual(settings, remembered[name])) return [name, settings];
      return [name, checkComponent(name, settings, remembered[name]?.args ?? [], matching, processes)];
    } catch (error) {
      const hint =
        name in remembered
          ? " If an earlier start set this, give the flag another value with `lenj up --component-arg`, or remove all component settings with `lenj up --reset-components`."
          : "";
      throw new Error(`Cannot configure ${name}: ${(error as Error).message}.${hint}`, { cause: error });
    }
  };
  return Object.fromEntries(Object.entries(components).map(check));
}

function checkComponent(
  name: string,
  settings: ComponentSettings,
  remembered: readonly string[],
  matching: readonly ProcessSpec[],
  all: readonly ProcessSpec[],
): ComponentSettings {
  const { args = [], binary } = settings;
  const [spec] = matching;
  if (spec === undefined) throw new Error("the lab has no such process");
  if (binary !== undefined) {
    if (!isReplaceable(spec.kind))
      throw new Error(`its binary cannot be replaced${spec.kind === "runtime" ? ", except with --container-runtime containerd" : ""}`);
    if (spec.kind === "store" && name !== "store") throw new Error('all members must run the same binary, so set it for "store"');
    const file = statSync(binary, { throwIfNoEntry: false });
    if (file?.isFile() !== true || (file.mode & 0o111) === 0) throw new Error(`${binary} is not an executable file`);
  }
  for (const [flag, value] of args.map((arg) => [flagOf(arg), flagValueOf(arg)] as const)) {
    if (spec.program === undefined && !hasFlag(name, flag)) throw new Error(`unknown flag --${flag} (see docs/reference/components.md)`);
    if (isPathFlag(flag) && /(file|config)$/.test(flag) && value !== "" && !existsSync(value))
      throw new Error(`the file of --${flag} does not exist: ${value}`);
  }
  // A lab that already has such a setting must still start.
  const added = spec.program === undefined ? args.filter((arg) => !remembered.includes(arg)) : [];
  const refused = added.filter((arg) => !honoursFlag(name, flagOf(arg), flagValueOf(arg)));
  if (refused.length > 0) throw new Error(`Lenj does not support ${refused.join(", ")} (see docs/reference/components.md)`);
  if (spec.program === undefined && spec.kind !== "store") checkEmulation(args, matching, all);
  if (spec.kind === "kubelet") checkNodeLabels(args, all);
  if (spec.kind === "scheduler") checkSchedulerFile(spec);
  const file = flagValueOf(args.findLast((arg) => flagOf(arg) === "config") ?? "");
  if (spec.kind !== "kubelet" || file === "") return settings;
  if (spec.program === undefined) checkKubeletFile(file, added.includes(`--config=${file}`));
  const fields = Object.keys(mappingOf(parseYAML(readUserText(file)).value));
  return { ...settings, omittedFlags: fields.flatMap((field) => kubeletFlagOf(field) ?? []) };
}

/** Refuses the feature gates and APIs that Lenj cannot honour in the lab's Kubernetes version. */
function checkEmulation(args: readonly string[], matching: readonly ProcessSpec[], all: readonly ProcessSpec[]): void {
  if (args.some((arg) => flagOf(arg) === "emulated-version"))
    throw new Error("all components must emulate the same version, so use `lenj up --kubernetes-version` instead of --emulated-version");
  const server = all.find(({ kind, program }) => kind === "apiserver" && program === undefined);
  const problems = new Set(matching.flatMap((spec) => emulationProblems(spec.args, server?.args)));
  if (problems.size > 0) throw new Error(`${[...problems].join("; ")} (see docs/how-to/versions.md)`);
}

/** As upstream's, the kubelet starts despite fields that it does not know, and names them only in its log. */
function checkKubeletFile(file: string, isNew: boolean): void {
  const text = readUserText(file);
  try {
    const { unknown, idle } = readConfiguration(text);
    const refused = isNew ? idle.filter((field) => !isHarmlessKubeletField(field)) : [];
    if (refused.length > 0) throw new Error(`Lenj does not support ${refused.join(", ")}`);
    const ignored = [...unknown, ...idle.map((field) => `${field}, which Lenj does not support`)];
    if (ignored.length > 0) process.stderr.write(`Warning: the kubelet ignores these settings in ${file}:\n  ${ignored.join("\n  ")}\n`);
  } catch (error) {
    throw new Error(`${file}: ${(error as Error).message}`, { cause: error });
  }
}

/** The lab's Services have fixed addresses, and a cluster keeps the ranges that it began with. `last` is undefined for a new lab. */
export function checkAddressRanges(components: Components, last: Components | undefined, services: string): string[] {
  const valuesOf = (some: Components, flag: string): string[] =>
    Object.values(some).flatMap(({ args = [] }) => flagValue({ args }, flag) ?? []);
  const mask = valuesOf(components, "node-cidr-mask-size").find((value) => Number(value) > 29);
  if (mask !== undefined)
    throw new Error(`Cannot use --node-cidr-mask-size=${mask}: a node needs at least 8 addresses, so it must be 29 or less.`);
  if (last !== undefined)
    return ["service-cluster-ip-range", "cluster-cidr"]
      .filter((flag) => valuesOf(components, flag).some((value) => !valuesOf(last, flag).includes(value)))
      .map((flag) => `--${flag} does not change the address ranges of an existing cluster`);
  const first = addressIn(services, 0);
  const wrong = valuesOf(components, "service-cluster-ip-range").find((value) => !value.startsWith(`${first}/`));
  if (wrong === undefined) return [];
  throw new Error(
    `Cannot use --service-cluster-ip-range=${wrong}: it must begin at ${first}, where the lab's own Services are. Use --service-subnet.`,
  );
}

/** Warns if the api-server's flags undo --eviction-after. */
export function checkEvictionFlags(components: Components): void {
  const undoing = /^--(default-(not-ready|unreachable)-toleration-seconds=|disable-admission-plugins=.*DefaultTolerationSeconds)/;
  const arg = Object.values(components)
    .flatMap(({ args = [] }) => args)
    .find((one) => undoing.test(one));
  if (arg !== undefined) process.stderr.write(`Warning: ${arg} of the api-server overrides --eviction-after.\n`);
}

interface KubeletSurroundings {
  readonly hasFakeNodes: boolean;
  /** Those of the cgroups that the lab can write. */
  readonly controllers: readonly string[];
  /** Settings that the lab already has are no error, so that it still starts. */
  readonly areNew?: boolean;
  /** Whether nodes registered before these settings were given. */
  readonly areRegistered: boolean;
}

/** The kubelet's settings that act through a cgroup. `neutral` matches the values that ask for nothing. */
const cgroupSettings = [
  { field: "podPidsLimit", controller: "pids", neutral: /^(-1|0)$/ },
  { field: "cpuManagerPolicy", controller: "cpuset", neutral: /^(none)?$/ },
  { field: "memoryManagerPolicy", controller: "cpuset", neutral: /^(None)?$/ },
  { field: "singleProcessOOMKill", controller: "memory", neutral: /^false$/ },
  { field: "memorySwap.swapBehavior", controller: "memory", neutral: /^(NoSwap)?$/ },
];

/** From the kubelet's flags, or else from its configuration file. */
function kubeletValueOf({ args = [] }: ComponentSettings, field: string): string | undefined {
  const [arg, file] = [kubeletFlagOf(field), "config"].map((flag) => args.findLast((one) => flagOf(one) === flag));
  if (arg !== undefined) return arg.includes("=") ? flagValueOf(arg) : "true";
  const document = file === undefined || flagValueOf(file) === "" ? {} : parseYAML(readUserText(flagValueOf(file))).value;
  return field
    .split(".")
    .reduce<unknown>((value, key) => mappingOf(value)[key], document)
    ?.toString();
}

/** One line for each setting of kubelets that this lab cannot honour everywhere. Throws Error for a new one that no node enforces. Call it after {@link checkComponents}. */
export function describeKubeletLimits(components: Components, lab: KubeletSurroundings): string[] {
  const kubelets = Object.entries(components).filter(([name]) => kindOfComponent(name) === "kubelet");
  const sets = (flag: string): boolean =>
    kubelets.some(([, { args = [], omittedFlags = [] }]) => [...args.map(flagOf), ...omittedFlags].includes(flag));
  const unenforced = [
    ...cgroupSettings
      .filter(({ controller }) => !lab.controllers.includes(controller))
      .filter(({ field, neutral }) =>
        kubelets.flatMap(([, settings]) => kubeletValueOf(settings, field) ?? []).some((value) => !neutral.test(value)),
      )
      .map(({ field, controller }) => `${field} is not enforced: no writable cgroup has the ${controller} controller`),
    ...(kubelets.some(([, { args = [] }]) => args.some((arg) => /^--(kube|system)-reserved=(.*,)?pid=/.test(arg)))
      ? ["a reservation of pid is not enforced"]
      : []),
  ];
  if (unenforced.length > 0 && lab.areNew) throw new Error(`Cannot honour the kubelet's settings: ${unenforced.join("; ")}. Remove them.`);
  return [
    ...(lab.hasFakeNodes && components["kubelet"] !== undefined ? ["the kubelet's settings do not apply to fake nodes"] : []),
    ...unenforced,
    ...(sets("register-schedulable") && lab.areRegistered
      ? ["--register-schedulable applies only to new nodes: use `kubectl cordon` for the others"]
      : []),
    ...(sets("register-with-taints") && lab.areRegistered
      ? ["registerWithTaints applies only to new nodes: use `kubectl taint` for the others"]
      : []),
  ];
}

/** The NodeRestriction admission plugin would refuse the node for good. */
function checkNodeLabels(args: readonly string[], all: readonly ProcessSpec[]): void {
  if (!all.some((spec) => flagValue(spec, "enable-admission-plugins")?.split(",").includes("NodeRestriction"))) return;
  const pairs = args.filter((arg) => flagOf(arg) === "node-labels").flatMap((arg) => flagValueOf(arg).split(","));
  const [label] = forbiddenLabels(Object.fromEntries(pairs.map((pair) => [pair.split("=")[0]?.trim() ?? "", ""])), {});
  if (label !== undefined)
    throw new Error(
      `a kubelet may not set the label ${label} on its own node. Remove it, and add it after the start with \`kubectl label node\``,
    );
}

/** The file's kubeconfig overrides the lab's. Only Lenj's scheduler reads kubeadm's path as its `--kubeconfig`. */
function checkSchedulerFile(spec: ProcessSpec): void {
  const [file, own] = [flagValue(spec, "config"), flagValue(spec, "kubeconfig")];
  if (!file) return;
  const path = String(mappingOf(mappingOf(parseYAML(readUserText(file)).value)["clientConnection"])["kubeconfig"] ?? "");
  const isUpstream = spec.program !== undefined;
  const isDefault = path === "" || path === "/etc/kubernetes/scheduler.conf";
  if (path === own || (isDefault ? !isUpstream : existsSync(path) && !path.startsWith("/etc/kubernetes/"))) return;
  const problem = path === "" ? "is missing, and kube-scheduler ignores --kubeconfig" : `is ${path}, which is not this lab's kubeconfig`;
  throw new Error(`clientConnection.kubeconfig in ${file} ${problem}. ${isUpstream ? "Set" : "Remove the field, or set"} it to ${own}`);
}
