// The cluster of one run, as the engine sees it.
import type { KubeObject, TypedApiClient } from "@lenj/client";

/** One stored write, by anybody. */
export interface Change {
  readonly type: "ADDED" | "MODIFIED" | "DELETED";
  readonly revision: number;
  /** With apiVersion and kind. For a deletion, the last state. */
  readonly object: KubeObject;
  /** For an object that is older than the run, the state that it began with. */
  readonly original?: KubeObject | undefined;
}

/** Where the proxy forwards the operator's requests (HTTPS, HTTP/1.1), and the credentials of the operator's service account. */
export interface Upstream {
  readonly url: string;
  readonly ca: string;
  readonly token?: string;
  readonly cert?: string;
  readonly key?: string;
}

/** What one process of the operator needs from the cluster. */
export interface ReplicaSetup {
  /** Such as the webhook's port and certificate directory. The check file's `env` overrides it. */
  readonly env: Readonly<Record<string, string>>;
  /** Goes before the operator's command, and becomes that command without another process. */
  readonly commandPrefix: readonly string[];
  /** Whether the process accepts webhook calls. True without webhooks. */
  isReady(): Promise<boolean>;
}

export interface TestbedOptions {
  /** Different seeds give different generated names and UIDs. */
  readonly seed: number;
  /** An empty directory that is deleted after the run. */
  readonly directory: string;
  /** The state directory of a running lab. Default: an in-process cluster. */
  readonly lab?: string | undefined;
  /** Without this, the CronJobs of an in-process cluster create no Jobs, so that no outcome depends on the time of day. */
  readonly runsCronJobs?: boolean;
  /** In PEM, the CA of an in-process cluster, whose key also signs tokens. All runs of a campaign have the same. */
  readonly authority?: { readonly cert: string; readonly key: string } | undefined;
  /** Receives every write after the setup, in order for each resource. */
  readonly onChange: (change: Change) => void;
}

/** A cluster with the setup applied and settled. Its promises may need `advance` to be called while they are pending. */
export interface Testbed {
  readonly upstream: Upstream;
  /** An administrator's. */
  readonly client: TypedApiClient;
  /** Must be called with each object that the operator creates, so that a lab can delete it after the run. */
  readonly onCreated?: (object: KubeObject) => void;
  /** The default namespace of the operator's kubeconfig. */
  readonly namespace: string;
  /** True if the cluster acts only during `advance`, and reports a change before the response to its request. */
  readonly isVirtual: boolean;
  /** Runs the cluster for this much virtual time. A lab waits briefly instead, and until no pod is starting or terminating. */
  advance(durationMs: number): Promise<void>;
  /** Called before each start of the operator. Webhook calls go to the newest replica that listens. */
  prepareReplica(): Promise<ReplicaSetup>;
  /** Executes `check.steps[index]` once, without waiting for its effects. False if a wait is not over, or an object to apply is terminating. */
  executeStep(index: number, signal: AbortSignal): Promise<boolean>;
  /** Deletes a leader election lock (a Lease, ConfigMap or Endpoints) as an administrator, if it exists. */
  deleteLock(lock: KubeObject): Promise<void>;
  close(): Promise<void>;
}

/** A distinct kind of request of the operator. */
export interface Access {
  readonly verb: string;
  readonly group: string;
  /** With its subresource: "pods/exec". */
  readonly resource: string;
  readonly namespace: string;
  readonly name: string;
  /** The response was 403. */
  readonly isDenied: boolean;
}
