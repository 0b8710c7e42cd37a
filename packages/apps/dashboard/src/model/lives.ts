// The life of a write and of a pod as steps, each with who does it and when it happened. Pure.
import type { PodStep, PodView, WriteTrace } from "./messages.js";
import { podSteps } from "./messages.js";

export interface LifeStep {
  /** Processes or hosts at work: they light up with it. */
  readonly who: readonly string[];
  readonly text: string;
  /** Since the life began; absent: not yet. */
  readonly atMs?: number;
}

export function lifeOfWrite(trace: WriteTrace, apiserver: string): LifeStep[] {
  const { leader, replicas, answeredMs, watchedMs, revision } = trace;
  const others = replicas.filter(({ name }) => name !== leader);
  const majority = replicas[Math.floor(replicas.length / 2)];
  return [
    { who: [apiserver], text: "api-server: authentication, authorization, admission and validation", atMs: 0 },
    ...(replicas[0] === undefined || majority === undefined
      ? []
      : [
          { who: [leader], text: `${leader}, the Raft leader, appends the write to its log and replicates it`, atMs: replicas[0].atMs },
          {
            who: replicas.slice(0, Math.floor(replicas.length / 2) + 1).map(({ name }) => name),
            text: "committed: a quorum has the write on disk",
            atMs: majority.atMs,
          },
        ]),
    { who: [apiserver], text: `response to the client: resourceVersion ${revision}`, atMs: answeredMs },
    { who: [apiserver], text: "watchers receive the event", atMs: watchedMs },
    ...others.slice(-1).map(({ name, atMs }) => ({ who: [name], text: `${name}, the last replica, has it too`, atMs })),
  ].sort((a, b) => a.atMs - b.atMs);
}

const kubelet = (pod: PodView): string[] => (pod.node === "" ? [] : [pod.node]);

const podTexts: Readonly<Record<PodStep, (pod: PodView) => { who: readonly string[]; text: string }>> = {
  created: ({ owner }) => ({
    who: owner === "" ? ["apiserver-1"] : ["controller-manager-1", "apiserver-1"],
    text: owner === "" ? "created through the api-server" : `created by the controller of ${owner}`,
  }),
  scheduled: ({ node }) => ({
    who: ["scheduler-1"],
    text: node === "" ? "the scheduler looks for a node" : `the scheduler chose ${node}`,
  }),
  sandbox: (pod) => ({ who: kubelet(pod), text: "kubelet: volumes, and a sandbox with a network" }),
  started: (pod) => ({ who: kubelet(pod), text: "runtime: image unpacked, containers started" }),
  ready: (pod) => ({ who: [...kubelet(pod), "dns-1"], text: "Ready: its Services send it requests" }),
};

export function lifeOfPod(pod: PodView): LifeStep[] {
  const bornMs = pod.times.created ?? 0;
  return podSteps.map((step) => {
    const atMs = pod.times[step];
    return { ...podTexts[step](pod), ...(atMs === undefined ? {} : { atMs: Math.max(0, atMs - bornMs) }) };
  });
}
