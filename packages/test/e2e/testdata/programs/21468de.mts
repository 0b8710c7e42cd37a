// Written for commit 21468de, which lacks the members that 231f52e requires. They are optional at aaeec7b7, so this compiles there too.
import type { Watcher } from "@lenj/apiserver/core";
import type { Informer, KubeObject } from "@lenj/client";
import type { RpcCall, RpcMetadata } from "@lenj/rpc-server";
import type { ExecLaunch } from "@lenj/runtime/core";
import type { PlacedPod, PreemptionPlan, QueuedPod } from "@lenj/scheduler/core";

export class NoHeaders implements RpcMetadata {
  get(): undefined {
    return undefined;
  }
}

export const callOf = (signal: AbortSignal): RpcCall => ({
  path: "/a.B/C",
  metadata: new Map([["a", "b"]]),
  peer: { address: "127.0.0.1:1", commonName: undefined },
  signal,
});

export const synced = ({ resource, lister }: Informer<KubeObject>): Informer<KubeObject> => ({
  resource,
  lister,
  hasSynced: true,
  addHandler: (handler) => () => void handler,
  addIndex: () => {},
  whenSynced: async () => {},
});

export const idle = ({ queue }: Watcher): Watcher => ({ initial: [], queue, offerBookmark: () => {}, close: () => {} });
export const placed = ({ pod, requests }: PlacedPod): PlacedPod => ({ pod, requests, hostPorts: [] });
export const noVictims: PreemptionPlan = { node: "node-1", victims: [] };
export const queued: QueuedPod = { key: "a/b", pod: {}, queuedAtMs: 0, sequence: 0, attempts: 0, rejectedBy: new Set(), failedAtMs: 0 };
export const withoutUsers = (launch: Omit<ExecLaunch, "users">): ExecLaunch => launch;
