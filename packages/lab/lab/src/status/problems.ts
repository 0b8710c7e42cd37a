// What is wrong with a lab now, in words, with the command that helps, and whether the lab is ready all the same. Pure.
//
// A lab is ready if a pod could run in it and reach a Service. `lenj up`, `lenj status` and the lab API all decide that here.
import type { Fault } from "@lenj/faults";
import type { Condition, LabStatus, NodeStatus, ProcessStatus } from "../api/control.js";
import { everybody } from "../backends/compose/network-rules.js";
import { reconcileProblems } from "./failing-reconciles.js";
import { uncordonAdvice } from "./pod-obstacles.js";

export interface Problem {
  readonly text: string;
  /** Whether it keeps the lab from being ready. Otherwise it is a warning. */
  readonly isBlocking: boolean;
  /** The unmet condition that it describes. */
  readonly condition?: Condition;
  /** The active faults that it describes. */
  readonly faultIds?: readonly string[];
}

export const diskFullText = "the disk that holds the state directory is full";

/** One sentence a problem; empty when all is well. */
export const problemsOf = (status: LabStatus): string[] => findProblems(status).map(({ text }) => text);

export const isReady = (status: LabStatus): boolean =>
  status.phase === "ready" && !findProblems(status).some(({ isBlocking }) => isBlocking);

export function findProblems(status: LabStatus): Problem[] {
  const { processes, nodes, apiAnswers, isDiskFull, conditions = [], failedUndos = [] } = status;
  const blocking = (text: string): Problem => ({ text, isBlocking: true });
  const off = new Set(nodes.filter(({ name, power }) => power === "off" || isFrozen(name, status)).map(({ name }) => name));
  const isLost = hasLostQuorum(status);
  const down = new Map(processes.map((process) => [process.name, off.has(hostOf(process.name)) ? undefined : problemOf(process, isLost)]));
  const unmet = conditions.filter((condition) => !condition.isMet && !isClosedNode(condition));
  const isRequired = requirementsOf(status);
  // A cordoned or tainted node matters only when the others do not work.
  const isExplained = isRequired.hasWorkingNode || unmet.some(({ type }) => type === "Schedulable");
  const closed = isExplained ? [] : conditions.filter(isClosedNode).map(({ message }) => message);
  const ofCondition = (condition: Condition): Problem => {
    const { message, subject, isOptional, lastError } = condition;
    const text = lastError === undefined ? message : `${message} (last error of ${lastError.process}: ${lastError.text})`;
    return { text, condition, isBlocking: isRequired.node(hostOf(subject)) ?? isOptional !== true };
  };
  const idsOf = (matches: (fault: Fault) => boolean): string[] =>
    (status.faults ?? []).flatMap(({ id, fault }) => (matches(fault) ? id : []));
  const stopsOf = (name: string): string[] => idsOf(({ type, target }) => target === name && ["kill", "pause", "power-off"].includes(type));
  const cutsOf = (name: string, kinds: readonly string[]): string[] => {
    const peers = [everybody, ...processes.flatMap((one) => (kinds.includes(one.kind) ? one.name : []))];
    return idsOf((fault) => {
      if (fault.type !== "partition") return false;
      const { target, from = everybody } = fault;
      return (target === name && peers.includes(from)) || (peers.includes(target) && (from === name || from === everybody));
    });
  };
  const ofNode = ({ name, power, ready }: NodeStatus): Problem[] => {
    const isBlocking = isRequired.node(name) === true;
    if (power === "off") return [{ text: `${name} is powered off: \`lenj power on ${name}\``, isBlocking, faultIds: stopsOf(name) }];
    if (isFrozen(name, status)) return [{ text: `${name} is frozen: \`lenj resume ${name}\``, isBlocking, faultIds: stopsOf(name) }];
    const condition = unmet.find(({ subject }) => subject === name);
    if (condition !== undefined && down.get(`${name}/kubelet`) === undefined) return [ofCondition(condition)];
    return ready || !apiAnswers ? [] : [{ text: `${name} is not Ready`, isBlocking }];
  };
  return [
    ...(isDiskFull === true ? [blocking(`${diskFullText}: free some space, and the lab recovers by itself`)] : []),
    ...findAlarms(status),
    ...processes.flatMap((process) => {
      const text = down.get(process.name);
      return text === undefined ? [] : [{ text, isBlocking: isRequired.process(process), faultIds: stopsOf(process.name) }];
    }),
    ...[...processes.filter(({ kind }) => apiClientKinds.includes(kind)), ...nodes]
      .filter(({ name }) => isCutFromAPI(name, status))
      .map((one) => ({
        text: `${one.name} is partitioned from the api-server: end that fault with \`lenj clear --all\``,
        isBlocking: "kind" in one ? isRequired.process(one) : isRequired.node(one.name) === true,
        faultIds: cutsOf(one.name, ["apiserver", "balancer"]),
      })),
    ...processes
      .filter(({ name, kind }) => kind === "apiserver" && down.get(name) === undefined && isCutFromBalancer(name, status))
      .map(({ name }) => ({
        text: `${name} is partitioned from the load balancer: end that fault with \`lenj clear --all\``,
        isBlocking: !apiAnswers,
        faultIds: cutsOf(name, ["balancer"]),
      })),
    ...(apiAnswers ? [] : [blocking("the api-server is not responding")]),
    ...nodes.flatMap(ofNode),
    // A process that is down explains its conditions.
    ...unmet
      .filter(({ subject }) => down.get(subject) === undefined && !off.has(hostOf(subject)) && !nodes.some(({ name }) => name === subject))
      .map(ofCondition),
    ...(closed.length === 0 ? [] : [{ text: `other nodes accept no ordinary pod: ${closed.slice(0, 3).join(", ")}`, isBlocking: false }]),
    ...[...failedUndos, ...reconcileProblems(status.failingReconciles)].map((text) => ({ text, isBlocking: false })),
  ];
}

const noSpaceAdvice =
  ": restart the lab with a larger --component-arg store:--quota-backend-bytes=BYTES, or delete objects and compact the store";

export const findAlarms = ({ processes }: LabStatus): Problem[] =>
  [...new Set(processes.flatMap(({ store }) => store?.alarms ?? []))].map((alarm) => ({
    text: `the store has raised the alarm ${alarm}${alarm === "NOSPACE" ? noSpaceAdvice : ""}`,
    isBlocking: true,
  }));

const hostOf = (name: string): string => name.split("/")[0] ?? "";

const isClosedNode = ({ type, subject, isMet }: Condition): boolean => type === "Schedulable" && subject.endsWith("/pods") && !isMet;

/** Its containers stay stopped even if the user resumes each of its processes. */
const isFrozen = (node: string, { faults = [] }: LabStatus): boolean =>
  faults.some(({ fault }) => fault.type === "pause" && fault.target === node);

const apiClientKinds = ["scheduler", "controller-manager", "dns"];

/** A Lease shows this only when it expires, and DNS keeps answering from what it last saw. */
function isCutFromAPI(name: string, { processes, cuts }: LabStatus): boolean {
  const named = (kind: string): string[] => processes.filter((process) => process.kind === kind).map((process) => process.name);
  const servers = named("balancer").length > 0 ? named("balancer") : named("apiserver");
  const isCut = (server: string): boolean => cuts.some((cut) => cut.includes(name) && (cut.includes(server) || cut.includes(everybody)));
  return servers.length > 0 && servers.every(isCut);
}

const isCutFromBalancer = (name: string, { processes, cuts }: LabStatus): boolean =>
  processes.some(({ kind, name: balancer }) => kind === "balancer" && cuts.some((cut) => cut.includes(name) && cut.includes(balancer)));

/** A joined node has no store of its own. */
const hasStoreLeader = ({ processes }: LabStatus): boolean =>
  processes.every(({ kind }) => kind !== "store") || processes.some(({ role }) => role === "leader");

interface Requirements {
  /** Whether some node is healthy and accepts an ordinary pod. */
  readonly hasWorkingNode: boolean;
  /** Undefined if this is not a node. */
  node(name: string): boolean | undefined;
  /** Whether the lab cannot be ready while this process is down. */
  process(process: ProcessStatus): boolean;
}

export function requirementsOf(status: LabStatus): Requirements {
  const { processes, nodes, conditions, apiAnswers } = status;
  const isUp = ({ state }: ProcessStatus): boolean => state === "running";
  const isWorking = ({ name, power, ready }: NodeStatus): boolean =>
    power === "on" &&
    ready &&
    !isFrozen(name, status) &&
    !isCutFromAPI(name, status) &&
    processes.every((process) => hostOf(process.name) !== name || isUp(process)) &&
    (conditions ?? []).every(({ subject, isMet }) => hostOf(subject) !== name || isMet);
  const hasWorkingNode = nodes.some(isWorking);
  // Nodes on other hosts have no conditions here.
  const isOwn = (name: string): boolean => conditions?.some(({ subject, isOptional }) => subject === name && !isOptional) ?? true;
  const required = new Map(
    nodes.map((node) => [node.name, (apiAnswers && !hasWorkingNode) || (isOwn(node.name) && !isTakenOut(node, status))]),
  );
  return {
    hasWorkingNode,
    node: (name) => required.get(name),
    process: ({ name, kind }) => {
      if (kind === "store") return !hasStoreLeader(status);
      if (kind === "apiserver" || kind === "balancer") return !apiAnswers;
      if (kind === "dns")
        return !processes.some((other) => other.kind === kind && other.name !== name && isUp(other) && !isCutFromAPI(other.name, status));
      return required.get(hostOf(name)) ?? (kind === "scheduler" || kind === "controller-manager");
    },
  };
}

/** Whether the user has powered the node off, stopped it, or impaired its network. */
function isTakenOut({ name, power }: NodeStatus, { processes, cuts, links, faults = [] }: LabStatus): boolean {
  const parts = [name, `${name}/kubelet`, `${name}/runtime`];
  return (
    power === "off" ||
    cuts.some((cut) => cut.includes(name)) ||
    links.some(({ host }) => host === name) ||
    faults.some(({ fault }) => parts.includes(fault.target)) ||
    processes.some((process) => parts.includes(process.name) && (process.state === "held" || process.state === "paused"))
  );
}

/** Whether it stays until somebody types the command that it names; the others pass by themselves. */
export function needsCommand(problem: string): boolean {
  return ["`lenj ", "--controllers disables", "`kubectl scale ", uncordonAdvice].some((advice) => problem.includes(advice));
}

function problemOf(process: ProcessStatus, isQuorumLost: boolean): string | undefined {
  const { name, kind, state, lastExit, store } = process;
  const why = lastExit === undefined ? "" : ` (${withoutStoreAdvice(lastExit)})`;
  if (state === "paused") return `${name} is paused: \`lenj resume ${name}\``;
  if (state === "held" || state === "stopped") return `${name} is down${why}: \`lenj start ${name}\``;
  if (hasLostData(process) && isQuorumLost) return `${name} has lost its data${why}. ${lostQuorumAdvice}`;
  if (hasLostData(process)) return `${name} cannot rejoin as the same member${why}: \`lenj replace ${name}\` replaces it with a new one`;
  if (state === "backoff") return `${name} is down${why}; it is restarting`;
  if (kind === "store" && store === undefined) return `${name} is not responding`;
  return store?.hasLeader === false ? `${name} has no leader` : undefined;
}

export const lostQuorumAdvice =
  "Too few store members are left to replace it: use `lenj rewind SNAPSHOT` or `lenj restore BACKUP`, or start over with `lenj down --purge`";

/** A member's own advice is for a store without a lab. */
export const withoutStoreAdvice = (lastExit: string): string =>
  lastExit.replace(/\. (Restore a snapshot: lenj-store|If it is the only member|The log holds this member).*/, "");

const hasLostData = ({ kind, store, lastExit = "" }: ProcessStatus): boolean =>
  kind === "store" && store === undefined && isBeyondRestart(lastExit);

/** Replacing a member takes a majority of the others. */
export function hasLostQuorum({ processes }: LabStatus): boolean {
  const lost = processes.filter(hasLostData).length;
  return lost > 0 && lost * 2 >= processes.filter(({ kind }) => kind === "store").length;
}

/** Whether a replica ended for want of what it had promised to the others: its disk was lost, or its log is damaged. */
export function isBeyondRestart(lastExit: string): boolean {
  return /has already been bootstrapped|raft log is damaged|no peers to recover from/.test(lastExit);
}
