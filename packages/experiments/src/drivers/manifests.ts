// Applies an experiment's manifests, and has the lab delete exactly those objects that did not exist before.
import { parseAPIVersion } from "@lenj/apimachinery";
import { type GroupVersionResource, type KubeObject, loadKubeconfig } from "@lenj/client";
import type { LabSession } from "@lenj/lab/api/lab-client";
import { resolveKubectl } from "@lenj/lab/host/drivers/kubectl-binary";
import { tryRun } from "@lenj/lab/host/drivers/run";
import { discoverResources } from "@lenj/lab/host/drivers/served-resources";
import type { Lab } from "@lenj/lab/state/drivers/lab-state";

/** Has the lab delete the object when the session ends. */
export function deleteWithSession(
  session: LabSession,
  { group, version, resource }: GroupVersionResource,
  object: KubeObject,
): Promise<void> {
  const { namespace = "", name = "", uid = "" } = object.metadata ?? {};
  return session.own({ group, version, resource, namespace, name, uid });
}

/** Returns the UIDs of all objects in the files. Those that it creates are deleted with `session`, even if others are refused. */
export async function applyManifests(lab: Lab, files: readonly string[], session: LabSession): Promise<ReadonlySet<string>> {
  if (files.length === 0) return new Set();
  const program = await resolveKubectl(lab.paths.state);
  const kubeconfig = `${lab.paths.state}/kubeconfig`;
  // kubectl reads the value of --filename as CSV.
  const named = files.map((file) => `--filename="${file.replaceAll('"', '""')}"`);
  const kubectl = async (...args: string[]): Promise<string> => {
    const { code, stdout, stderr } = await tryRun(program, [`--kubeconfig=${kubeconfig}`, ...args, ...named]);
    if (code !== 0) throw new Error(`Cannot apply the experiment's manifests: ${stderr.trim()}`);
    return stdout;
  };
  const existing = async (): Promise<Map<string, KubeObject>> => {
    const output = JSON.parse((await kubectl("get", "--ignore-not-found", "--output=json")).trim() || '{"kind":"List"}') as KubeObject;
    const objects = output.kind === "List" ? ((output as { items?: KubeObject[] }).items ?? []) : [output];
    return new Map(objects.map((object) => [object.metadata?.uid ?? "", object]));
  };
  const before = await existing();
  const [applied] = await Promise.allSettled([kubectl("apply")]);
  const after = await existing();
  const resources = await discoverResources(await loadKubeconfig(kubeconfig));
  for (const [uid, object] of after) {
    const { group } = parseAPIVersion(object.apiVersion ?? "");
    const resource = resources.find((served) => served.group === group && served.kind === object.kind);
    if (!before.has(uid) && resource !== undefined) await deleteWithSession(session, resource, object);
  }
  if (applied.status === "rejected") throw applied.reason;
  return new Set(after.keys());
}
