// A scheduler's profiles, from the configuration file that kube-scheduler reads. Pure.
//
// SP1. What the file asks for and this scheduler cannot do is refused by its path: nothing is ignored in silence.
// Source: k8s.io/kube-scheduler config/v1, pkg/scheduler/framework/runtime.

import { defined } from "@lenj/base";
import type { Plugin } from "../core/framework.js";
import type { CandidateCount } from "../core/preemption.js";
import { fieldsOf } from "./configuration-fields.js";
import { type ExtenderSettings, parseExtenders } from "./extender-settings.js";

export interface Profile {
  readonly schedulerName: string;
  readonly plugins: readonly Plugin[];
  /** Less important pods may be evicted for a pod that fits nowhere. */
  readonly isPreempting: boolean;
  /** Of the nodes where that would help, so many are enough to choose from; absent: the default. */
  readonly candidates?: CandidateCount;
  /** Of the nodes that take a pod, so many are enough to choose from; absent: fewer the larger the cluster. */
  readonly percentageOfNodesToScore?: number;
}

/** What the file may have to do with. */
export interface ConfigurationParts {
  readonly available: readonly Plugin[];
  /** Plugins that take arguments, by name. */
  readonly configurable?: Readonly<Record<string, (args: unknown, path: string) => Plugin>>;
  /** Milliseconds of "5s". */
  parseDuration?(text: string): number;
}

export interface SchedulerConfiguration {
  readonly profiles: readonly Profile[];
  readonly extenders: readonly ExtenderSettings[];
  readonly initialBackoffMs?: number;
  readonly maxBackoffMs?: number;
}

const API_VERSION = "kubescheduler.config.k8s.io/v1";
const PREEMPTION = "DefaultPreemption";
const RESOURCES_FIT = "NodeResourcesFit";
/** Always at work here, under upstream's names. */
const fixed = new Set(["PrioritySort", "DefaultBinder"]);

/** Which functions of a plugin belong to an extension point. Nobody has any at those without. Later points overrule earlier ones. */
const points: Readonly<Record<string, readonly (keyof Plugin)[]>> = {
  multiPoint: ["preEnqueue", "preFilter", "filter", "preScore", "score", "prepare", "release"],
  preEnqueue: ["preEnqueue"],
  preFilter: ["preFilter", "filter"],
  filter: ["preFilter", "filter"],
  postFilter: ["release"],
  preScore: ["preScore", "score"],
  score: ["preScore", "score"],
  reserve: ["prepare"],
  preBind: ["prepare"],
  queueSort: [],
  permit: [],
  bind: [],
  postBind: [],
  placementGenerate: [],
  placementScore: [],
};

interface PluginSet {
  readonly enabled?: readonly { readonly name?: string; readonly weight?: number }[];
  readonly disabled?: readonly { readonly name?: string }[];
}

const fields = [
  ...["apiVersion", "kind", "profiles", "extenders", "podInitialBackoffSeconds", "podMaxBackoffSeconds", "percentageOfNodesToScore"],
  // Read with the flags, which they stand for.
  ...["leaderElection", "clientConnection"],
  // There is one thread here, and nothing to profile: neither changes what is decided.
  ...["parallelism", "enableProfiling", "enableContentionProfiling", "delayCacheUntilActive"],
];

/** Throws an Error that names the field which is wrong. */
export function parseConfiguration(document: unknown, parts: ConfigurationParts | readonly Plugin[]): SchedulerConfiguration {
  const config = fieldsOf(document, "the configuration", fields);
  const { available, configurable = {}, parseDuration = Number }: ConfigurationParts = "available" in parts ? parts : { available: parts };
  if (config["apiVersion"] !== API_VERSION || config["kind"] !== "KubeSchedulerConfiguration")
    throw new Error(
      `must be a KubeSchedulerConfiguration of ${API_VERSION}, not a ${String(config["kind"])} of ${String(config["apiVersion"])}`,
    );
  const extenders = parseExtenders(listOf(config["extenders"] ?? [], "extenders"), parseDuration);
  const ignored = extenders.flatMap(({ ignoredResources }) => ignoredResources);
  const share = percentageOf(config, "percentageOfNodesToScore", "");
  const listed = listOf(config["profiles"] ?? [], "profiles");
  const profiles = (listed.length === 0 ? [{}] : listed).map((profile, position) => {
    const path = `profiles[${position}]`;
    if (listed.length > 1 && !(profile as Partial<Profile>).schedulerName) throw new Error(`${path}.schedulerName: must be a name`);
    const known = withArguments(available, configurable, { profile, path, ignored });
    const candidates = candidatesOf(profile, path);
    return {
      ...defined({ percentageOfNodesToScore: share, candidates }),
      ...parseProfile(profile, path, known),
    };
  });
  const names = profiles.map(({ schedulerName }) => schedulerName);
  const twice = names.find((name, position) => names.indexOf(name) < position);
  if (twice !== undefined) throw new Error(`profiles: schedulerName ${JSON.stringify(twice)} is a duplicate`);
  const [initial, max] = [secondsOf(config, "podInitialBackoffSeconds"), secondsOf(config, "podMaxBackoffSeconds")];
  if ((max ?? 10) < (initial ?? 1)) throw new Error("podMaxBackoffSeconds: must be greater than or equal to PodInitialBackoffSeconds");
  if (!(Number(config["parallelism"] ?? 1) > 0)) throw new Error("parallelism: should be an integer value greater than zero");
  return {
    profiles,
    extenders,
    ...(initial !== undefined && { initialBackoffMs: initial * 1000 }),
    ...(max !== undefined && { maxBackoffMs: max * 1000 }),
  };
}

/** The plugins as the profile's `pluginConfig` wants them. Resources that an extender looks after are not looked at twice. */
function withArguments(
  available: readonly Plugin[],
  configurable: NonNullable<ConfigurationParts["configurable"]>,
  { profile, path, ignored }: { readonly profile: unknown; readonly path: string; readonly ignored: readonly string[] },
): Plugin[] {
  const given = new Map<string, Record<string, unknown>>();
  const seen = new Set<unknown>();
  if (ignored.length > 0) given.set(RESOURCES_FIT, { ignoredResources: ignored });
  for (const [position, entry] of ((profile as { pluginConfig?: readonly unknown[] }).pluginConfig ?? []).entries()) {
    const at = `${path}.pluginConfig[${position}]`;
    const { name, args = {} } = fieldsOf(entry, at, ["name", "args"]);
    if (seen.has(name)) throw new Error(`${at}: ${JSON.stringify(name)} is a duplicate`);
    seen.add(name);
    if (name === PREEMPTION) continue; // It is no plugin here: see candidatesOf().
    if (typeof name !== "string" || configurable[name] === undefined)
      throw new Error(
        `${at}.name: ${JSON.stringify(name)} takes no arguments here; the configurable plugins are ${[PREEMPTION, ...Object.keys(configurable)].join(", ")}`,
      );
    const own = args as { readonly ignoredResources?: readonly string[] };
    const all = name === RESOURCES_FIT ? { ignoredResources: ignored.length > 0 ? ignored : own.ignoredResources } : {};
    given.set(name, { ...own, ...all });
  }
  return available.map((plugin) => {
    const args = given.get(plugin.name);
    return args === undefined ? plugin : (configurable[plugin.name]?.(args, `${path}.pluginConfig[${plugin.name}].args`) ?? plugin);
  });
}

/** From DefaultPreemptionArgs. Source: pkg/scheduler/apis/config/validation. */
function candidatesOf(profile: unknown, path: string): CandidateCount | undefined {
  const entries = ((profile as { pluginConfig?: readonly unknown[] }).pluginConfig ?? []) as readonly { name?: string; args?: unknown }[];
  const position = entries.findIndex(({ name }) => name === PREEMPTION);
  if (position < 0) return undefined;
  const at = `${path}.pluginConfig[${position}].args`;
  const known = ["apiVersion", "kind", "minCandidateNodesPercentage", "minCandidateNodesAbsolute"];
  const { minCandidateNodesPercentage: minPercentage = 10, minCandidateNodesAbsolute: minAbsolute = 100 } = fieldsOf(
    entries[position]?.args ?? {},
    at,
    known,
  );
  if (typeof minPercentage !== "number" || !(minPercentage >= 0 && minPercentage <= 100))
    throw new Error(`${at}.minCandidateNodesPercentage: not in valid range [0, 100]`);
  if (typeof minAbsolute !== "number" || !(minAbsolute >= 0))
    throw new Error(`${at}.minCandidateNodesAbsolute: not in valid range [0, inf)`);
  if (minPercentage === 0 && minAbsolute === 0)
    throw new Error(`${at}.minCandidateNodesPercentage: cannot be zero at the same time as minCandidateNodesAbsolute`);
  return { minPercentage, minAbsolute };
}

function parseProfile(value: unknown, path: string, available: readonly Plugin[]): Profile {
  const fields = fieldsOf(value, path, ["schedulerName", "plugins", "pluginConfig", "percentageOfNodesToScore"]);
  const { schedulerName = "default-scheduler", plugins = {} } = fields;
  const share = percentageOf(fields, "percentageOfNodesToScore", `${path}.`);
  if (typeof schedulerName !== "string" || schedulerName === "") throw new Error(`${path}.schedulerName: must be a name`);
  const given = fieldsOf(plugins, `${path}.plugins`, Object.keys(points));
  const sets = Object.keys(points).map(
    (point) => [point, fieldsOf(given[point] ?? {}, `${path}.plugins.${point}`, ["enabled", "disabled"]) as PluginSet] as const,
  );
  const known = new Set([...available.map(({ name }) => name), ...fixed, PREEMPTION]);
  const chosen = new Map(available.map((plugin) => [plugin.name, plugin]));
  let isPreempting = true;
  for (const [name, own] of [
    ["PrioritySort", "queueSort"],
    ["DefaultBinder", "bind"],
  ]) {
    const [all, specific] = ["multiPoint", own].map((point) => sets.find(([other]) => other === point)?.[1]);
    const isOff = (set?: PluginSet): boolean => set?.disabled?.some((one) => one.name === "*") === true;
    const isOn = (set?: PluginSet): boolean => set?.enabled?.some((one) => one.name === name) === true;
    if (!isOn(specific) && (isOff(specific) || (isOff(all) && !isOn(all))))
      throw new Error(`${path}.plugins.${own}: ${name} must be enabled`);
  }
  for (const [point, { enabled = [], disabled = [] }] of sets) {
    const at = `${path}.plugins.${point}`;
    // Files disable plugins that a later release no longer has.
    for (const { name = "" } of enabled) if (!known.has(name)) throw new Error(`${at}: plugin ${JSON.stringify(name)} does not exist`);
    for (const { name = "" } of disabled) {
      if (fixed.has(name)) throw new Error(`${at}.disabled: ${name} cannot be disabled`);
      if (name === PREEMPTION || (name === "*" && (point === "postFilter" || point === "multiPoint"))) isPreempting = false;
      for (const [own, plugin] of chosen) if (name === "*" || name === own) chosen.set(own, without(plugin, points[point] ?? []));
    }
    for (const { name = "", weight } of enabled) {
      if (name === PREEMPTION) isPreempting = true;
      const original = available.find((plugin) => plugin.name === name);
      const current = chosen.get(name);
      if (original === undefined || current === undefined) continue;
      const restored = Object.fromEntries(
        (points[point] ?? []).flatMap((part) => (original[part] === undefined ? [] : [[part, original[part]]])),
      );
      chosen.set(name, { ...current, ...restored, ...((point === "score" || point === "multiPoint") && { weight: weight || 1 }) });
    }
  }
  return { schedulerName, plugins: [...chosen.values()], isPreempting, ...(share !== undefined && { percentageOfNodesToScore: share }) };
}

function without(plugin: Plugin, parts: readonly (keyof Plugin)[]): Plugin {
  return Object.fromEntries(Object.entries(plugin).filter(([part]) => !parts.includes(part as keyof Plugin))) as unknown as Plugin;
}

/** Undefined: not given, or 0, which asks for the default. */
function percentageOf(fields: Record<string, unknown>, field: string, path: string): number | undefined {
  const value = fields[field] ?? 0;
  if (typeof value !== "number" || !(value >= 0 && value <= 100)) throw new Error(`${path}${field}: not in valid range [0-100]`);
  return value === 0 ? undefined : value;
}

function listOf(value: unknown, path: string): readonly unknown[] {
  if (!Array.isArray(value)) throw new Error(`${path}: must be a list`);
  return value;
}

function secondsOf(config: Record<string, unknown>, field: string): number | undefined {
  const value = config[field];
  if (value === undefined) return undefined;
  if (typeof value !== "number" || !(value > 0)) throw new Error(`${field}: must be a number of seconds greater than 0`);
  return value;
}
