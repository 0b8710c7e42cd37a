// The model of a check file. It is plain JSON, because it is sent to worker processes.
import type { KubeObject, Patch } from "@lenj/client";

export interface ObjectName {
  readonly namespace: string;
  readonly name: string;
}

/** `kind` is a kind or a plural name in any case, optionally with a group: "Database", "deployments.apps". */
export interface Target extends ObjectName {
  readonly kind: string;
}

export type Action =
  | { readonly type: "apply"; readonly objects: readonly KubeObject[] }
  | { readonly type: "delete"; readonly targets: readonly Target[] }
  | { readonly type: "patch"; readonly target: Target; readonly patch: Patch; readonly subresource?: string }
  /** `condition` is CEL over `object`. Without one, the step waits until the object is gone. */
  | { readonly type: "wait"; readonly target: Target; readonly condition?: string }
  | { readonly type: "run"; readonly argv: readonly string[] };

/** `title` is for reports: "apply database.yaml". `namespace` is that of objects that name none. */
export type Step = Action & { readonly title: string; readonly namespace: string };

/** What the fake pods that match a label selector do. */
export interface PodScript {
  readonly selector: string;
  readonly readyAfterMs?: number;
  readonly exit?: { readonly afterMs: number; readonly code: number };
  /** `match` is a regular expression for the command and its arguments, joined by spaces. */
  readonly exec: readonly { readonly match: string; readonly stdout: string; readonly stderr: string; readonly exitCode: number }[];
}

export interface Webhooks {
  /** The Services that stand for the operator. */
  readonly services: readonly ObjectName[];
  /** Absent if the operator listens on `$(WEBHOOK_PORT)`. */
  readonly port?: number;
}

export interface Invariant {
  readonly name: string;
  /** CEL over `objects`, the list of all objects that were written since the setup. It must be true after every write. */
  readonly expression: string;
}

export interface Check {
  /** The path as the user gave it. */
  readonly file: string;
  /** The file's directory, absolute. The operator runs in it. */
  readonly directory: string;
  /** Here and in `env`, `$(NAME)` is a variable of the operator's environment, and each `$(FREE_PORT)` is another unused port. */
  readonly command: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  /** The namespace of objects that name none. */
  readonly namespace: string;
  /** Rendered, in the order of their creation. The operator's own workload has no replicas. */
  readonly setup: readonly KubeObject[];
  /** Absent if the operator runs as an administrator. */
  readonly serviceAccount?: ObjectName;
  readonly webhooks?: Webhooks;
  readonly nodeCount: number;
  readonly pods: readonly PodScript[];
  /** What was left out of the setup, as sentences. */
  readonly notes: readonly string[];
  readonly steps: readonly Step[];
  readonly invariants: readonly Invariant[];
  /** Objects and fields that are not compared: "Secret/*", "Database/* status.lastBackup". `*` matches any text. */
  readonly ignore: readonly string[];
  /** How long the operator must be silent in real time before a run without faults continues. Default 5 s. */
  readonly quietMs: number;
  /** How long the operator must be silent before a state that differs counts as final. Default 12 minutes. */
  readonly recoveryMs: number;
  /** "skip": the operator's clock jumps ahead while it sleeps, where that is possible. */
  readonly clock: "skip" | "real";
  /** How long the operator may take to connect, and a step to settle. Default 2 minutes. */
  readonly timeoutMs: number;
}

/** Nothing could be checked. The command prints the message and exits with code 2. */
export class CheckError extends Error {
  readonly code = "CannotCheck";
}
