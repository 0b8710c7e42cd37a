// Executes a plan's actions. Adjacent actions with the same verb and resource run concurrently; creates run in growing batches.
//
// X1. Every write has a precondition: the resource version that it was planned from, or the object's UID.
// X2. The first failure ends the plan, unless its action says otherwise. NotFound is a failure only for a create.
// X3. Nothing can be created in a terminating namespace; that ends the plan, but is neither reported nor retried.
// X4. AlreadyExists means that the cache is behind: the key is retried, and no failure event is recorded.
// X5. Updates of one object run in order, each on the resource version that the previous one gave it.

import { invariant, type Logger } from "@lenj/base";
import { allowListeners } from "@lenj/base/listeners";
import {
  type ApiClient,
  isAlreadyExists,
  isApiError,
  isNamespaceTerminating,
  isNotFound,
  type KubeObject,
  objectName,
  qualifiedResource,
} from "@lenj/client";
import { slowStartBatch } from "../actions/batches.js";
import type { Action, ActionFailure, PlannedEvent } from "./plan.js";

export interface ExecutionPorts {
  readonly client: ApiClient;
  readonly logger: Logger;
  /** The revisions of the writes that triggered the reconcile. */
  readonly causes: readonly number[];
  readonly onWritten: (action: Action, written: KubeObject) => void;
  /** `isFinalized`: the object is known to be gone, not only to be terminating. */
  readonly onDeleted: (action: Action, isFinalized: boolean) => void;
  /** The write may or may not have taken effect. */
  readonly onUnconfirmed: (action: Action) => void;
  /** Records one event of an action's report. */
  readonly onReport: (event: PlannedEvent) => void;
}

export interface Execution {
  readonly failures: readonly ActionFailure[];
  /** The first failure is only that. */
  readonly isNamespaceTerminating: boolean;
}

export async function executeActions(actions: readonly Action[], ports: ExecutionPorts, signal: AbortSignal): Promise<Execution> {
  // Concurrent requests all listen on this signal, which is not a leak.
  if (actions.length > 1) allowListeners(signal, 2 * actions.length);
  const failures: ActionFailure[] = [];
  const runs = new Map<Action, Promise<void>>();
  let isStopped = false;
  const versions = new Map<string | undefined, string | undefined>();
  const run = async (action: Action): Promise<void> => {
    if (action.needs !== undefined) await Promise.all(action.needs.map((other) => runs.get(other)));
    try {
      const uid = updatedUID(action);
      const { object } = action;
      const resourceVersion = versions.get(uid);
      const next =
        resourceVersion === undefined ? action : { ...action, object: { ...object, metadata: { ...object.metadata, resourceVersion } } };
      const written = await execute(next, ports, signal);
      if (uid !== undefined) versions.set(uid, written?.metadata?.resourceVersion);
    } catch (error) {
      if (action.onFailure === "ignore") return;
      failures.push({ action, error: error as Error });
      isStopped ||= action.onFailure !== "continue";
      throw error;
    }
  };
  const start = (action: Action): Promise<void> => {
    const running = run(action);
    runs.set(action, running);
    return running;
  };
  for (const group of groupsOf(actions)) {
    if (group[0]?.verb === "create" && group[0].batch === undefined)
      await slowStartBatch(group.length, (ordinal) => start(group[ordinal] as Action));
    else await Promise.allSettled(group.map(start));
    if (isStopped) break;
  }
  return { failures, isNamespaceTerminating: isNamespaceTerminating(failures[0]?.error) };
}

/** There was no response, or a server error. */
const isUnconfirmed = (error: unknown): boolean => isApiError(error) && (error.code === 0 || error.code >= 500);

const updatedUID = ({ verb, object }: Action): string | undefined => (verb === "update" ? object.metadata?.uid : undefined);

function groupsOf(actions: readonly Action[]): Action[][] {
  const groups: Action[][] = [];
  for (const action of actions) {
    const last = groups.at(-1);
    const isSameKind = last?.[0]?.verb === action.verb && qualifiedResource(last[0].resource) === qualifiedResource(action.resource);
    const uid = updatedUID(action);
    const isTogether = last?.[0]?.batch === action.batch && (isSameKind || action.batch !== undefined);
    if (last !== undefined && isTogether && (uid === undefined || !last.some((other) => updatedUID(other) === uid))) last.push(action);
    else groups.push([action]);
  }
  return groups;
}

async function execute(action: Action, ports: ExecutionPorts, signal: AbortSignal): Promise<KubeObject | undefined> {
  const { report, resource, because } = action;
  invariant(because !== "", () => `${action.verb} of ${qualifiedResource(resource)} without a reason`);
  ports.logger.debug("Executing", { verb: action.verb, resource: qualifiedResource(resource), object: objectName(action.object), because });
  const record = (type: PlannedEvent["type"], reason: string, message: string): void =>
    ports.onReport({ type, reason, message, ...(report?.about !== undefined && { about: report.about }) });
  try {
    const written = await send(action, ports, signal);
    const done = report?.done;
    if (done !== undefined) record("Normal", done.reason, "message" in done ? done.message : `${done.text}${written.metadata?.name ?? ""}`);
    return written;
  } catch (error) {
    if (isNotFound(error) && action.verb !== "create") {
      // An earlier attempt, whose response was lost, may have removed its last finalizer.
      if (action.object.metadata?.deletionTimestamp !== undefined) ports.onDeleted(action, true);
      return undefined;
    }
    if (action.verb !== "delete" && isUnconfirmed(error)) ports.onUnconfirmed(action);
    if (report?.failed !== undefined && isApiError(error) && !isNamespaceTerminating(error) && !isAlreadyExists(error))
      record("Warning", report.failed.reason, `${report.failed.text}${(error as Error).message}`);
    throw error;
  }
}

async function send(action: Action, { client, causes, onWritten, onDeleted }: ExecutionPorts, signal: AbortSignal): Promise<KubeObject> {
  const { resource, object, because } = action;
  const cause = { revisions: causes, because };
  const { namespace, name = "", uid } = object.metadata ?? {};
  const key = { name, ...(namespace !== undefined && { namespace }) };
  if (action.verb === "delete") {
    const { propagationPolicy } = action;
    await client.delete(resource, key, {
      ...(uid !== undefined && { preconditions: { uid } }),
      ...(propagationPolicy !== undefined && { propagationPolicy }),
      signal,
      cause,
    });
    onDeleted(action, false);
    return object;
  }
  let written: KubeObject;
  if (action.verb === "create") written = await client.create(resource, object, { signal, cause });
  else {
    const options = { signal, cause, ...(action.subresource !== undefined && { subresource: action.subresource }) };
    if (action.verb === "update") written = await client.update(resource, object, options);
    else {
      const { metadata, ...rest } = action.body as { metadata?: object };
      const { type, fieldManager } = action;
      const patch = { type, body: { ...rest, metadata: { uid, ...metadata } }, ...(type === "apply" && { force: true }) };
      written = await client.patch(resource, key, patch, { ...options, ...(fieldManager !== undefined && { fieldManager }) });
    }
  }
  onWritten(action, written);
  return written;
}
