// The options of a cluster.
import type { Logger } from "@lenj/base";
import type { PodBehaviour } from "@lenj/fake-nodes";
import type { corev1 } from "@lenj/proto/k8s";
import type { NodeSettings } from "./nodes.js";

export interface ClusterOptions {
  /** The number of fake nodes, or the settings of each. Default 1. */
  readonly nodes?: number | readonly NodeSettings[];
  /** Autoscaled node groups, in the syntax of `lenj up --node-group`: "big,max=5,cpu=8,memory=16Gi". */
  readonly nodeGroups?: readonly string[];
  /** Seeds every random choice. Default 1. */
  readonly seed?: number;
  /** Virtual time passes only in `advance` and `until`. Use real time for clients in other processes. Default "virtual". */
  readonly clock?: "virtual" | "real";
  /** The initial time of the virtual clock, for CronJob schedules and timestamps. Default "2026-01-01T00:00:00Z". */
  readonly startTime?: string | Date;
  /**
   * When the default StorageClass `standard` is created. "on-demand": once a PVC has waited two seconds for it, which leaves a test free to
   * bring its own classes and volumes; it is not the default class while the test has one, or a PersistentVolume without a class.
   * "at-start": before the test begins, as in a lab. "never": for PVCs that must stay Pending. Default "on-demand".
   */
  readonly standardStorageClass?: "on-demand" | "at-start" | "never";
  /**
   * What each pod does on its node. Default: it starts within two seconds and runs until it is deleted; init containers, Job pods and
   * Helm hook pods complete after one second, unless you set `exit` or `fails` in them. Every image has a non-root user. After a pod
   * with the argument `--secret-name=NAME` has completed, pods can mount the Secret NAME although it does not exist. The fake nodes of a lab
   * forget such names when the lab restarts; upgrade the release to run its Job again.
   */
  readonly behaviourOf?: (pod: corev1.Pod) => PodBehaviour;
  /** Gives the result of each `kubectl exec` or other exec request. Default: exec fails, because fake pods have no processes. */
  readonly exec?: (
    pod: corev1.Pod,
    command: readonly string[],
    container: string,
  ) => { stdout?: string; stderr?: string; exitCode?: number };
  /**
   * With "RBAC", the service accounts of `clientAs` and `kubeconfig` have only the permissions of their roles. With "AlwaysAllow", they are
   * administrators, as `client` always is. Default "RBAC".
   */
  readonly authorization?: "AlwaysAllow" | "RBAC";
  /** Feature gates of the control plane, such as `{ MaxUnavailableStatefulSet: true }`. Default: those of upstream. */
  readonly featureGates?: Readonly<Record<string, boolean>>;
  /** Receives the log lines of all components. Default: they are discarded. */
  readonly logger?: Logger;
}

export function startMsOf({ startTime }: ClusterOptions): number | undefined {
  if (startTime === undefined) return undefined;
  const startMs = new Date(startTime).getTime();
  if (Number.isNaN(startMs))
    throw new Error(`Invalid startTime ${JSON.stringify(startTime)}: must be a date such as "2026-03-29T00:00:00Z"`);
  return startMs;
}
