// What a controller decides, as data: writes with their reasons, a status, events, and when to reconcile again.
import type { EventType, GroupVersionResource, KubeObject } from "@lenj/client";

/** Events to record on the reconciled object about one action. */
export interface ActionReport {
  /** The events' involved object. Default: the reconciled object. */
  readonly about?: PlannedEvent["about"];
  /** A Normal event on success. The written object's name is appended to `text`; `message` is used as is. */
  readonly done?: { readonly reason: string } & ({ readonly text: string } | { readonly message: string });
  /** A Warning event on failure, except for AlreadyExists. The error message is appended to `text`. */
  readonly failed?: { readonly reason: string; readonly text: string };
}

interface ActionBase {
  readonly resource: GroupVersionResource;
  /** The reason for the write, shown in the log and by `lenj why`. Must not be empty. */
  readonly because: string;
  readonly report?: ActionReport;
  /**
   * What a failure means for the plan. "stop" skips the later actions and fails the reconcile. "continue" runs them, and then fails the
   * reconcile. "ignore" only records the report's event. Default: "stop".
   */
  readonly onFailure?: "stop" | "continue" | "ignore";
  /** Adjacent actions with the same number run concurrently, whatever their verbs and resources. All of them are attempted. */
  readonly batch?: number;
  /** Earlier actions of the plan. This one waits for them, and is skipped if one fails. */
  readonly needs?: readonly Action[];
}

/** One write to the api-server. Updating, patching or deleting an object that no longer exists counts as success. */
export type Action = ActionBase &
  (
    | { readonly verb: "create"; readonly object: KubeObject }
    /** The object's resource version is the precondition, or that of the plan's previous update of the object. */
    | { readonly verb: "update"; readonly object: KubeObject; readonly subresource?: string }
    /** The UID of `object` is a precondition; the body may add a resource version. */
    | {
        readonly verb: "patch";
        /** "apply" takes its fields over from other managers. */
        readonly type: "merge" | "strategic" | "apply";
        /** Required for "apply". */
        readonly fieldManager?: string;
        readonly object: KubeObject;
        readonly body: object;
        readonly subresource?: string;
      }
    /** The UID of `object` is a precondition. */
    | { readonly verb: "delete"; readonly object: KubeObject; readonly propagationPolicy?: "Background" | "Foreground" | "Orphan" }
  );

export interface PlannedEvent {
  /** The event's involved object. Default: the reconciled object. */
  readonly about?: { readonly object: KubeObject; readonly apiVersion: string; readonly kind: string };
  readonly type: EventType;
  readonly reason: string;
  readonly message: string;
}

/** The first action that failed. Actions in later groups were not attempted, unless its `onFailure` is "continue". */
export interface ActionFailure {
  readonly action: Action;
  readonly error: Error;
}

/**
 * The result of planning one reconcile. It is executed in this order: `events`, `actions`, `status` with `annotations`, `outcomeEvents`.
 *
 * - If an action fails, the remaining actions are skipped, the status is still written, and the key is retried with exponential backoff.
 *   An action's `onFailure` can change that.
 * - If the status update fails, for example with a conflict, the key is retried with backoff.
 * - If an action fails because its namespace is terminating, the reconcile ends without a status update or a retry.
 * - If all writes succeed and `problem` is set, the key is retried with backoff.
 * - Otherwise the backoff is reset, and the key is reconciled again at its next event or after `requeueAfterMs`.
 *
 * The empty plan `{}` means that the object is in its desired state.
 */
export interface Plan {
  /** Executed in order. Adjacent actions with the same verb and resource run concurrently, creates in batches of 1, 2, 4 and so on. */
  readonly actions?: readonly Action[];
  /**
   * Computes the object's status after the actions have run. It is written only if it differs; return undefined to leave it unchanged.
   * `written` holds the api-server's responses to the successful creates, updates and patches.
   */
  readonly status?: (failure: ActionFailure | undefined, written: readonly KubeObject[]) => object | undefined;
  /** Annotations to send with the status update, which does not increment the generation. Ignored without a status or after a failure. */
  readonly annotations?: Readonly<Record<string, string>>;
  /** Recorded before the actions run, whatever their result. */
  readonly events?: readonly PlannedEvent[];
  /** Recorded if actions fail, after the events of their own reports. */
  readonly failureEvents?: (failures: readonly ActionFailure[]) => readonly PlannedEvent[];
  /** Recorded only after all actions and the status update have succeeded. */
  readonly outcomeEvents?: readonly PlannedEvent[];
  /**
   * Reconciles the key again after this many milliseconds of wall-clock time, or after a day if that is sooner. Events may trigger a
   * reconcile earlier. Ignored if the reconcile fails. Default: no requeue.
   */
  readonly requeueAfterMs?: number | undefined;
  /** Why the desired state cannot be reached yet. The rest of the plan is executed, then this counts as the reconcile's error. */
  readonly problem?: string;
}
