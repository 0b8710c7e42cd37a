// What is wrong with a lab, and whether it is ready all the same. `lenj up`, `lenj status` and the lab API all decide that here. Pure.
//
// A lab is ready if its processes pass /readyz, the default ServiceAccount exists, its nodes have reported since their start and are Ready,
// and DNS answers. Whether the user's webhooks, policies and roles let a pod run is a question for `lenj doctor`.
//
// R1. A lab is ready exactly if its start has finished and no problem is blocking.
// R2. A problem is blocking exactly if it is not a warning and its component lacks its quorum (quorum.ts).
// R3. A worse observation never makes a lab ready. Only the user does that, by taking a failing node out of service.
// R4. Wording never matters: messages and log lines are quoted, and never read.
import { coded } from "@lenj/base";
import type { Fault } from "@lenj/faults";
import type { Condition, LabStatus, NodeStatus, Problem, ProcessStatus } from "../api/control.js";
import { everybody } from "../backends/compose/network-rules.js";
import { adviceOf, type ProblemCode } from "./problem-codes.js";
import { findRequired, hostOf } from "./quorum.js";

type Symptom = Omit<Problem, "remedy" | "isBlocking">;

export function findProblems(status: LabStatus): Problem[] {
  const symptoms = findSymptoms(status);
  const isFailure = ({ code }: Symptom): boolean => adviceOf(code).isWarning !== true;
  const required = findRequired(status, symptoms.filter(isFailure).map(subjectOf));
  return symptoms.map((symptom) => ({
    ...symptom,
    remedy: adviceOf(symptom.code).remedy?.(symptom.subject) ?? "",
    isBlocking: isFailure(symptom) && required.includes(symptom.subject),
  }));
}

export const isReady = (status: LabStatus): boolean =>
  status.phase === "ready" && !findProblems(status).some(({ isBlocking }) => isBlocking);

export const needsUser = ({ code }: Problem): boolean => adviceOf(code).needsUser === true;

export const subjectOf = ({ subject }: { readonly subject: string }): string => subject;

export const formatProblem = ({ code, message, remedy }: Problem): string => coded(code, remedy === "" ? message : `${message}: ${remedy}`);

/** One sentence for each problem. */
export const problemsOf = (status: LabStatus): string[] => findProblems(status).map(formatProblem);

/** Whether so many store members keep exiting that none can be replaced. */
export const hasLostQuorum = (status: LabStatus): boolean =>
  findRequired(
    status,
    status.processes.filter(isFailingMember).map(({ name }) => name),
  ).length > 0;

const isFailingMember = ({ kind, state, store, quickExits = 0 }: ProcessStatus): boolean =>
  kind === "store" && store === undefined && (state === "backoff" || state === "running") && quickExits >= 2;

function findSymptoms(status: LabStatus): Symptom[] {
  const { processes, nodes, conditions = [], failedUndos = [], failingReconciles = [] } = status;
  const ofLab = (code: ProblemCode, message: string): Symptom => ({ code, subject: "lab", message });
  const alarms = new Set(processes.flatMap(({ store }) => store?.alarms ?? []));
  const controllers = new Set(failingReconciles.filter(({ isClusterFault }) => isClusterFault).map(({ controller }) => controller));
  // A node that is stopped explains its processes, and a process that is down explains its conditions.
  const stopped = nodes.flatMap((node) => findStoppedNode(node, status) ?? []);
  const isLive = (subject: string): boolean => !stopped.map(subjectOf).includes(hostOf(subject));
  const down = processes.flatMap((process) => (isLive(process.name) && findDownProcess(process, status)) || []);
  const isUp = (subject: string): boolean => isLive(subject) && !down.map(subjectOf).includes(subject);
  const unmet = conditions.filter(({ isMet, subject }) => !isMet && isUp(subject) && isUp(`${subject}/kubelet`));
  const unready = nodes.filter(({ name, ready }) => status.apiAnswers && !ready && isLive(name) && !unmet.map(subjectOf).includes(name));
  return [
    ...(status.isDiskFull === true ? [ofLab("state-disk-full", "the disk that holds the state directory is full")] : []),
    ...[...alarms].map((alarm) => ofLab(alarm === "NOSPACE" ? "store-no-space" : "store-alarm", `the store has raised the alarm ${alarm}`)),
    ...down,
    ...[...processes, ...nodes.map(({ name }) => ({ name, kind: "node" }))].flatMap((one) => findPartition(one, status) ?? []),
    ...(status.apiAnswers ? [] : [ofLab("api-not-responding", "the api-server is not responding")]),
    ...stopped,
    ...unready.map(({ name }): Symptom => ({ code: "node-not-ready", subject: name, message: `${name} is not Ready` })),
    ...unmet.map(symptomOfCondition),
    ...failedUndos.map((message) => ofLab("cleanup-failing", message)),
    ...[...controllers].map((controller) => ofLab("controller-failing", `the ${controller} controller keeps failing`)),
  ];
}

function symptomOfCondition({ code, subject, message, lastError }: Condition): Symptom {
  return { code, subject, message: lastError ? `${message} (last error of ${lastError.process}: ${lastError.text})` : message };
}

const faultIdsOf = ({ faults = [] }: LabStatus, matches: (fault: Fault) => boolean): string[] =>
  faults.flatMap(({ id, fault }) => (matches(fault) ? id : []));

function stopOf(code: ProblemCode, subject: string, text: string, status: LabStatus): Symptom {
  const faultIds = faultIdsOf(status, ({ type, target }) => target === subject && ["kill", "pause", "power-off"].includes(type));
  return { code, subject, message: `${subject} ${text}`, faultIds };
}

function findStoppedNode({ name, power }: NodeStatus, status: LabStatus): Symptom | undefined {
  if (power === "off") return stopOf("node-powered-off", name, "is powered off", status);
  // Its containers stay stopped even if the user resumes each of its processes.
  const isFrozen = status.faults?.some(({ fault }) => fault.type === "pause" && fault.target === name);
  return isFrozen ? stopOf("node-frozen", name, "is frozen", status) : undefined;
}

function findDownProcess(process: ProcessStatus, status: LabStatus): Symptom | undefined {
  const { name, kind, state, lastExit, store } = process;
  const symptom = (code: ProblemCode, text: string): Symptom => stopOf(code, name, text, status);
  const why = lastExit === undefined ? "" : ` (${lastExit})`;
  if (state === "paused") return symptom("process-paused", "is paused");
  if (state === "held" || state === "stopped") return symptom("process-stopped", `is down${why}`);
  if (isFailingMember(process)) return symptom(hasLostQuorum(status) ? "store-quorum-lost" : "store-member-failing", `keeps exiting${why}`);
  if (state === "backoff") return symptom("process-restarting", `is down${why}; it is restarting`);
  if (kind === "store" && store === undefined) return symptom("process-not-ready", "is not responding");
  return store?.hasLeader === false ? symptom("store-no-leader", "has no leader") : undefined;
}

/** Health checks show a partition only when a Lease expires, and DNS keeps answering from what it last saw. */
function findPartition({ name, kind }: Pick<ProcessStatus, "name" | "kind">, status: LabStatus): Symptom | undefined {
  if (!["apiserver", "scheduler", "controller-manager", "dns", "node"].includes(kind)) return undefined;
  const named = (wanted: string): string[] => status.processes.flatMap((process) => (process.kind === wanted ? process.name : []));
  const peers = kind === "apiserver" || named("balancer").length > 0 ? named("balancer") : named("apiserver");
  const separates = (ends: readonly unknown[], peer: string): boolean =>
    (ends.includes(name) || ends.includes(peer)) && [name, peer].every((end) => ends.includes(end) || ends.includes(everybody));
  const isCut = (peer: string): boolean => status.cuts.some((cut) => cut.includes(name) && separates(cut, peer));
  if (peers.length === 0 || !peers.every(isCut)) return undefined;
  const faultIds = faultIdsOf(
    status,
    (fault) => fault.type === "partition" && peers.some((peer) => separates([fault.target, fault.from ?? everybody], peer)),
  );
  const message = `${name} is partitioned from the ${kind === "apiserver" ? "load balancer" : "api-server"}`;
  return { code: "process-partitioned", subject: name, message, faultIds };
}
