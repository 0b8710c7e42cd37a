// The writes with which a scenario stands in for the kubelets of its nodes.
import type { APIObject } from "./connection.js";
import { type Fields, type KubeletAction, patch, type Request, remove } from "./scenario.js";

const phases = { ready: "Running", unready: "Running", succeed: "Succeeded", fail: "Failed" };

/** `address` is for a pod that has none yet. */
export function kubeletRequests(action: KubeletAction["kubelet"], path: string, pod: APIObject, address: string): Request[] {
  if (pod.spec?.["nodeName"] === undefined) return [];
  const hasEnded = pod.status?.["phase"] === "Succeeded" || pod.status?.["phase"] === "Failed";
  if (action !== "reap") return hasEnded ? [] : [statusPatch(action, path, pod, address)];
  if (pod.metadata?.deletionTimestamp === undefined) return [];
  const deletion = remove(path, { gracePeriodSeconds: 0, preconditions: { uid: pod.metadata.uid } });
  return hasEnded ? [deletion] : [statusPatch("fail", path, pod, address), deletion];
}

function statusPatch(action: keyof typeof phases, path: string, pod: APIObject, address: string): Request {
  const now = new Date().toISOString().replace(/\.\d+/, "");
  const [phase, ready] = [phases[action], action === "ready"];
  const status = ready ? "True" : "False";
  const present = ((pod.status?.["conditions"] ?? []) as Fields[]).find(({ type }) => type === "Ready");
  const conditions =
    present?.["status"] === status ? [] : ["Ready", "ContainersReady"].map((type) => ({ type, status, lastTransitionTime: now }));
  const startedAt = pod.status?.["startTime"] ?? now;
  const terminated = { exitCode: action === "fail" ? 1 : 0, startedAt, finishedAt: now };
  const state = phase === "Running" ? { running: { startedAt } } : { terminated };
  const containerStatuses = ((pod.spec?.["containers"] ?? []) as Fields[]).map(({ name, image }) => ({ name, image, ready, state }));
  const ip = pod.status?.["podIP"] ?? address;
  const body = { phase, conditions, containerStatuses, startTime: startedAt, podIP: ip, podIPs: [{ ip }] };
  return patch(`${path}/status`, { metadata: { uid: pod.metadata?.uid }, status: body }, "strategic");
}
