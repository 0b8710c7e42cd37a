// Applies an experiment's manifests, and has the lab delete exactly those objects that did not exist before.

import { parseAPIVersion } from "@lenj/apimachinery";
import { type GroupVersionResource, type KubeObject, resources } from "@lenj/client";
import type { LabSession } from "@lenj/lab";
import type { RunPorts } from "./ports.js";
import { startMsMax } from "./recovery.js";
import { retry, withDeadline } from "./waiting.js";

const applyMsMax = 600_000;
/** Of a namespace that a run has created, and will delete. */
export const temporaryAnnotation = "lenj.dev/deleted-with-experiment";

const lacksKind = ({ message }: Error): boolean => /no matches for kind|ensure CRDs are installed first/.test(message);

/** Has the lab delete the object when the session ends. */
export function deleteWithSession(
  session: LabSession,
  { group, version, resource }: GroupVersionResource,
  object: KubeObject,
): Promise<void> {
  const { namespace = "", name = "", uid = "" } = object.metadata ?? {};
  return session.own({ group, version, resource, namespace, name, uid });
}

export interface ApplyOptions {
  /** Other than "default", it must be the namespace of every object that names one. */
  readonly namespace: string;
  readonly ports: RunPorts;
  readonly session: LabSession;
  readonly signal: AbortSignal;
}

/** Creates the namespace for the session unless it exists. That of an earlier run may still be terminating. */
export async function ensureNamespace({ ports: { client, clock }, namespace: name, session, signal }: ApplyOptions): Promise<void> {
  const exists = await retry(clock, startMsMax, signal, async () => {
    const [found] = (await client.list(resources.namespaces, { fieldSelector: `metadata.name=${name}`, signal })).items;
    if (found?.metadata?.deletionTimestamp)
      throw new Error(`Namespace ${name} is terminating. \`lenj why namespace/${name}\` explains why.`);
    return found !== undefined;
  });
  if (exists) return;
  const metadata = { name, annotations: { [temporaryAnnotation]: "true" } };
  const created = await client.create(resources.namespaces, { apiVersion: "v1", kind: "Namespace", metadata });
  await deleteWithSession(session, resources.namespaces, created);
  await retry(clock, startMsMax, signal, () => client.get(resources.serviceAccounts, { namespace: name, name: "default" }));
}

export interface Applied {
  /** Of all objects in the files. */
  readonly uids: ReadonlySet<string>;
  readonly isUnchanged?: boolean;
  /** The Chaos Mesh resources among them, such as "NetworkChaos slow". */
  readonly chaos?: readonly string[];
}

/** The objects that it creates are deleted with `session`, even if others are refused. */
export async function applyManifests(files: readonly string[], options: ApplyOptions): Promise<Applied> {
  const { namespace, ports, session, signal } = options;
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
    const text = await get()
      .catch(getTwice)
      .catch((error: Error & { output?: string }) => (lacksKind(error) ? (error.output ?? "") : Promise.reject(error)));
    const output = JSON.parse(text.trim() || '{"kind":"List"}') as KubeObject;
    const objects = output.kind === "List" ? ((output as { items?: KubeObject[] }).items ?? []) : [output];
    return new Map(objects.map((object) => [object.metadata?.uid ?? "", object]));
  };
  const before = await existing();
  const [applied] = await Promise.allSettled([kubectl("apply")]);
  const after = await existing();
  const served = await ports.discover();
  for (const [uid, object] of after) {
    const { group } = parseAPIVersion(object.apiVersion ?? "");
    const resource = served.find((one) => one.group === group && one.kind === object.kind);
    if (!before.has(uid) && resource !== undefined) await deleteWithSession(session, resource, object);
  }
  if (applied.status === "rejected") {
    // kubectl does not know the kinds of the CRDs that it has just created.
    const defined = [...after].flatMap(([uid, { kind, metadata }]) =>
      kind === "CustomResourceDefinition" && !before.has(uid) ? `crd/${metadata?.name}` : [],
    );
    // Its cache may know them from an earlier run, before the server serves them.
    const isTooEarly = lacksKind(applied.reason) || /could not find the requested resource/.test(applied.reason.message);
    if (defined.length === 0 || !isTooEarly) throw applied.reason;
    await ports.kubectl(["wait", "--for=condition=Established", ...defined], signal);
    return { ...(await applyManifests(files, options)), isUnchanged: false };
  }
  const chaos = [...after.values()].flatMap(({ apiVersion, kind, metadata }) =>
    apiVersion?.startsWith("chaos-mesh.org/") ? `${kind} ${metadata?.name}` : [],
  );
  return { uids: new Set(after.keys()), isUnchanged: /^(.* unchanged\n)+$/.test(applied.value), chaos };
}
