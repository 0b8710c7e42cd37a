// Written for commit 231f52e, where these members are required.
import type { Watcher } from "@lenj/apiserver/core";
import type { Informer, KubeObject } from "@lenj/client";
import type { RpcCall, RpcDuplexStream, RpcMetadata, RpcServerStream } from "@lenj/rpc-server";
import type { ContainerLaunch, ExecLaunch, SandboxLaunch } from "@lenj/runtime/core";
import type { PlacedPod, PreemptionPlan, QueuedPod } from "@lenj/scheduler/core";

export const hasReached = (informer: Informer<KubeObject>, revision: number): boolean => informer.revision >= revision;
export const greet = (call: RpcCall): void => call.sendHeaders([]);
export const greetStreams = (one: RpcServerStream<string>, other: RpcDuplexStream<string, string>): void[] => [
  one.sendHeaders([["a", "b"]]),
  other.sendHeaders([]),
];
export const namesAndValues = (metadata: RpcMetadata): readonly string[] => metadata.fields;
export const headerCount = (call: RpcCall): number => call.metadata.fields.length / 2;
export const familyOf = (placed: PlacedPod): string => placed.family;
export const isCheaper = (one: PreemptionPlan, other: PreemptionPlan): boolean => one.violations < other.violations;
export const isWaiting = (queued: QueuedPod): boolean => queued.isPreempting;
export const stopWaiting = (queued: QueuedPod): void => void (queued.isPreempting = false);
export const lowerOf = (launch: ContainerLaunch): string | undefined => launch.users?.lower;
export const holderOf = (launch: SandboxLaunch): number => (launch.users === undefined ? 0 : launch.users.holder);
export const withNodeUsers = (launch: ExecLaunch): ExecLaunch => ({ ...launch, users: undefined });
export const takeAll = (watcher: Watcher): void => void (watcher.taker ??= (item) => item !== undefined);

export const recording = (call: RpcCall, names: string[]): RpcCall => ({
  ...call,
  sendHeaders: (fields) => void names.push(...fields.map(([name]) => name)),
});
// @ts-expect-error A revision is a number.
export const wrong = (informer: Informer<KubeObject>): Informer<KubeObject> => ({ ...informer, revision: "1" });
