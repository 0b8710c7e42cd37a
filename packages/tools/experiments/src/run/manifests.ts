// Applies an experiment's manifests, and has the lab undo that: see session-changes.ts.

import { type GroupVersionResource, isAlreadyExists, type KubeObject, objectName, resources } from "@lenj/client";
import type { LabSession } from "@lenj/lab";
import { findAdoption, isOrphan } from "./adoption.js";
import type { RunPorts } from "./ports.js";
import { startMsMax } from "./recovery.js";
import { type SessionChanges, undoWithSession } from "./session-changes.js";
import { canChangeOneWay, findLastingChange, planUndo } from "./undo-changes.js";
import { PermanentError, retry, withDeadline } from "./waiting.js";

const applyMsMax = 600_000;
/** Of a namespace that a run has created, and will delete. */
export const temporaryAnnotation = "lenj.dev/deleted-with-experiment";

const giveUp = (cause: Error): Promise<never> => Promise.reject(new PermanentError(cause.message, { cause }));
const lacksKind = ({ message }: Error): boolean => /no matches for kind|ensure CRDs are installed first/.test(message);
const keepPartialOutput = (error: Error & { output?: string }): Promise<string> =>
  lacksKind(error) ? Promise.resolve(error.output ?? "") : Promise.reject(error);

export interface ApplyOptions {
  /** Other than "default", it must be the namespace of every object that names one. */
  readonly namespace: string;
  readonly ports: RunPorts;
  readonly session: LabSession;
  readonly signal: AbortSignal;
  /** Given before the load begins. Objects that are being deleted, as after an earlier run, are then waited for. */
  readonly onWait?: ((reason: string) => void) | undefined;
}

/** Keeps another run from deleting the objects. Rejects if one is being deleted already. */
async function useObjects(session: LabSession, objects: readonly KubeObject[]): Promise<void> {
  const deleting = objects.length === 0 ? [] : await session.use(objects.map(({ metadata }) => metadata?.uid ?? ""));
  const { kind = "Namespace", metadata } =
    objects.find(({ metadata }) => metadata?.deletionTimestamp || deleting.includes(metadata?.uid ?? "")) ?? {};
  if (metadata === undefined) return;
  const { name, namespace } = metadata;
  throw new Error(
    `${kind} ${name} is terminating. \`lenj why ${kind.toLowerCase()}/${name}${namespace ? ` -n ${namespace}` : ""}\` explains why.`,
  );
}

/** Creates the namespace for the session unless it exists. That of an earlier run may still be terminating. */
export async function ensureNamespace({ ports: { client, clock }, namespace: name, session, signal, onWait }: ApplyOptions): Promise<void> {
  const create = async (): Promise<KubeObject | undefined> => {
    const { items } = await client.list(resources.namespaces, { fieldSelector: `metadata.name=${name}`, signal });
    await useObjects(session, items);
    if (items.length > 0) return undefined;
    const metadata = { name, annotations: { [temporaryAnnotation]: "true" } };
    return await client
      .create(resources.namespaces, { apiVersion: "v1", kind: "Namespace", metadata })
      .catch((error: Error) => (isAlreadyExists(error) ? Promise.reject(error) : giveUp(error)));
  };
  const created = await retry(clock, startMsMax, signal, create, onWait);
  if (created === undefined) return;
  await undoWithSession(session, resources.namespaces, created);
  await retry(clock, startMsMax, signal, () => client.get(resources.serviceAccounts, { namespace: name, name: "default" }));
}

function parseObjects(json: string): KubeObject[] {
  const output = JSON.parse(json.trim() || '{"kind":"List"}') as KubeObject;
  return output.kind === "List" ? ((output as { items?: KubeObject[] }).items ?? []) : [output];
}

const byUID = (objects: readonly KubeObject[]): Map<string, KubeObject> =>
  new Map(objects.map((object) => [object.metadata?.uid ?? "", object]));

async function refuseAdoptions(
  render: () => Promise<KubeObject[]>,
  existing: readonly KubeObject[],
  { ports: { client }, signal }: ApplyOptions,
): Promise<void> {
  const list = async (resource: GroupVersionResource): Promise<KubeObject[]> => (await client.list(resource, { signal })).items;
  const temporary = (await list(resources.namespaces)).flatMap(({ metadata }) =>
    metadata?.annotations?.[temporaryAnnotation] ? metadata.name : [],
  );
  const orphansOf = async (resource: GroupVersionResource): Promise<KubeObject[]> =>
    (await list(resource)).filter((one) => isOrphan(one) && !temporary.includes(one.metadata?.namespace));
  const [pods, replicaSets, claims] = await Promise.all([
    orphansOf(resources.pods),
    orphansOf(resources.replicaSets),
    orphansOf(resources.persistentVolumeClaims),
  ]);
  if (pods.length + replicaSets.length + claims.length === 0) return;
  const manifests = await render();
  const problem = findAdoption(
    manifests.filter((one) => !existing.some((other) => other.kind === one.kind && objectName(other) === objectName(one))),
    { pods, replicaSets, claims },
  );
  if (problem !== undefined) throw new Error(problem);
}

export interface Applied {
  /** Of all objects in the files. */
  readonly uids: ReadonlySet<string>;
  readonly isUnchanged?: boolean;
  /** The Chaos Mesh resources among them, such as "NetworkChaos slow". */
  readonly chaos?: readonly string[];
}

/** What it creates and changes is undone with the session, even if other objects are refused. */
export async function applyManifests(files: readonly string[], options: ApplyOptions, undo: SessionChanges): Promise<Applied> {
  const { namespace, ports, session, signal, onWait } = options;
  if (files.length === 0) return { uids: new Set() };
  if (namespace === "default" && ports.applyDirectly !== undefined) return { uids: await ports.applyDirectly(files) };
  const flags = files.map((file) => `--filename=${ports.filenameOf(file)}`);
  if (namespace !== "default") flags.push(`--namespace=${namespace}`);
  // An interruption must not come between creating an object and handing it to the session.
  const kubectl = (...args: string[]): Promise<string> =>
    withDeadline(ports.clock, applyMsMax, (signal) => ports.kubectl([...args, ...flags], signal));
  const existing = async (): Promise<Map<string, KubeObject>> => {
    const get = (...more: string[]): Promise<string> => kubectl("get", "--ignore-not-found", "--output=json", ...more);
    // Beside an unknown kind, kubectl prints the other objects only if it was given several files.
    const getTwice = (error: Error): Promise<string> => (lacksKind(error) ? get(...flags.slice(0, 1)) : Promise.reject(error));
    const text = await get().catch(getTwice).catch(keepPartialOutput);
    return byUID(parseObjects(text));
  };
  const useExisting = async (): Promise<Map<string, KubeObject>> => {
    const found = await existing().catch(giveUp);
    await (onWait ? useObjects(session, [...found.values()]) : session.use([...found.keys()]));
    return found;
  };
  const before = await retry(ports.clock, startMsMax, signal, useExisting, onWait);
  const render = async (): Promise<KubeObject[]> => {
    // It prints the manifests one after another, also beside one of an unknown kind.
    const text = await kubectl("create", "--dry-run=client", "--output=json").catch(keepPartialOutput);
    return text.split(/(?<=^\})\n/m).flatMap(parseObjects);
  };
  await refuseAdoptions(render, [...before.values()], options);
  const atRisk = [...before.values()].filter((object) => canChangeOneWay(object) && !undo.isCreated(object));
  const lasting = atRisk.length === 0 ? undefined : findLastingChange(await render(), atRisk);
  if (lasting !== undefined) throw new Error(lasting);
  const [applied] = await Promise.allSettled([kubectl("apply", "--output=json")]);
  // After a failure, kubectl does not print the objects that it has applied.
  const after = applied.status === "fulfilled" ? byUID(parseObjects(applied.value)) : await existing();
  await undo.record([...before.values()], [...after.values()]);
  if (applied.status === "rejected") {
    // Another run has created one of them at the same time.
    if (applied.reason.message.includes("(AlreadyExists)") && after.size > before.size) return await applyManifests(files, options, undo);
    // kubectl does not know the kinds of the CRDs that it has just created.
    const defined = [...after].flatMap(([uid, { kind, metadata }]) =>
      kind === "CustomResourceDefinition" && !before.has(uid) ? `crd/${metadata?.name}` : [],
    );
    // Its cache may know them from an earlier run, before the server serves them.
    const isTooEarly = lacksKind(applied.reason) || /could not find the requested resource/.test(applied.reason.message);
    if (defined.length === 0 || !isTooEarly) throw applied.reason;
    await ports.kubectl(["wait", "--for=condition=Established", ...defined], signal);
    return { ...(await applyManifests(files, options, undo)), isUnchanged: false };
  }
  const chaos = [...after.values()].flatMap(({ apiVersion, kind, metadata }) =>
    apiVersion?.startsWith("chaos-mesh.org/") ? `${kind} ${metadata?.name}` : [],
  );
  const isUnchanged = [...after].every(([uid, object]) => planUndo(before.get(uid) ?? {}, object) === undefined);
  return { uids: new Set(after.keys()), isUnchanged, chaos };
}
