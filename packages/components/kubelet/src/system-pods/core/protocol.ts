// What a kubelet and its lab tell each other about system pods, as JSON over HTTP.
//
// A system pod stands for a component that the lab's supervisor runs. The kubelet creates no container for it, and reports what the
// supervisor observes.
import type { corev1 } from "@lenj/proto/k8s";

/** On the node. Only a lab with system pods creates it. */
export const systemPodSocket = "/run/lenj/system-pods.sock";

/** Of a pod that is a system pod: "dns" or "proxy", or a control plane component's name in `lenj status`. */
export const componentAnnotation = "lenj.dev/component";
/** No registry has these images. */
export const systemImagePrefix = "lenj.dev/system/";

/** The scheme of their container IDs, which continue with the ID of a run. */
export const runtimeName = "lenj-lab";

/** The name in `lenj status` of the component that a pod's status is about. Undefined for an ordinary pod. */
export const componentOf = ({ status }: corev1.Pod): string | undefined =>
  new RegExp(`^${runtimeName}://(.+)@`).exec(status?.containerStatuses?.[0]?.containerID ?? "")?.[1];

/** One run of a component, from its start to its exit. Times are epoch milliseconds. */
export interface ComponentRun {
  /** Begins with the component's name and "@". */
  readonly id: string;
  readonly restartCount: number;
  readonly startedAtMs: number;
  readonly exit?: { readonly atMs: number; readonly code: number; readonly reason?: string };
  /** Its part of the component's log, in bytes. Absent if that is not known. */
  readonly log?: { readonly path: string; readonly start: number; readonly end?: number };
}

export interface SystemPodClaim {
  readonly uid: string;
  readonly component: string;
  readonly isTerminating: boolean;
  /** From the pod's status, which may be older than the supervisor. */
  readonly podIP?: string | undefined;
  readonly lastRun?: ComponentRun | undefined;
}

export interface SystemPodState {
  /** As `lenj status` names it. Absent while the pod has no component. */
  readonly process?: string;
  readonly address?: string;
  /** The last two, newest first. */
  readonly runs: readonly ComponentRun[];
  /** Why the component is not running. */
  readonly waiting?: { readonly reason: string; readonly message: string };
  /** Why the running component is not ready. */
  readonly problem?: string;
  /** Of the whole process, which may run other components too. */
  readonly usage?: { readonly atMs: number; readonly cpuNanoSeconds: number; readonly nanoCores: number; readonly memoryBytes: number };
}

/** Lists all system pods of the node. The component of a pod that terminates, or is missing, is stopped. */
export interface SystemPodRequest {
  readonly pods: readonly SystemPodClaim[];
}

export interface SystemPodResponse {
  /** The manifests of the node's static system pods, each with its hash as its UID. */
  readonly manifests: readonly corev1.Pod[];
  /** By UID, for each pod of the request. */
  readonly states: Readonly<Record<string, SystemPodState>>;
}
