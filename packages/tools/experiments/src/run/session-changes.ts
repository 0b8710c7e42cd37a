// Has the lab undo a run's changes to API objects when the session ends.
//
// C1. An object that the run created is deleted. One that existed before is restored.
// C2. Every patch leads to the object as the run first saw it, so the order in which the lab applies them does not matter.
import { parseAPIVersion } from "@lenj/apimachinery";
import { type GroupVersionResource, isInvalid, type KubeObject, objectName } from "@lenj/client";
import type { LabSession } from "@lenj/lab";
import type { RunPorts } from "./ports.js";
import { planUndo } from "./undo-changes.js";

const uidOf = ({ metadata }: KubeObject): string => metadata?.uid ?? "";

/** Has the lab delete the object when the session ends, or else patch it. */
export function undoWithSession(
  session: LabSession,
  { group, version, resource }: GroupVersionResource,
  object: KubeObject,
  patch?: object,
): Promise<void> {
  const { namespace = "", name = "", uid = "" } = object.metadata ?? {};
  return session.own({ group, version, resource, namespace, name, uid, ...(patch && { undoPatch: JSON.stringify(patch) }) });
}

export class SessionChanges {
  /** Both by UID. */
  readonly #created = new Set<string>();
  readonly #originals = new Map<string, KubeObject>();

  constructor(
    readonly ports: Pick<RunPorts, "client" | "discover">,
    readonly session: LabSession,
  ) {}

  isCreated(object: KubeObject): boolean {
    return this.#created.has(uidOf(object));
  }

  /** Takes the objects of one change. Rejects, after it has recorded all, if the API server would not restore one of them. */
  async record(before: readonly KubeObject[], after: readonly KubeObject[]): Promise<void> {
    const served = await this.ports.discover();
    const checks: (() => Promise<void>)[] = [];
    for (const object of after) {
      const [uid, { group, version }] = [uidOf(object), parseAPIVersion(object.apiVersion ?? "")];
      const found = served.find((one) => one.group === group && one.kind === object.kind);
      if (found === undefined || this.#created.has(uid)) continue;
      const earlier = before.find((one) => uidOf(one) === uid);
      if (earlier === undefined) {
        this.#created.add(uid);
        await undoWithSession(this.session, found, object);
      } else if (planUndo(earlier, object) !== undefined) {
        // The patch has the fields of the version that was read.
        const [resource, original] = [{ ...found, version }, this.#originals.get(uid) ?? earlier];
        this.#originals.set(uid, original);
        const patch = planUndo(original, object);
        if (patch === undefined) continue;
        await undoWithSession(this.session, resource, object, patch);
        checks.push(() => this.#checkUndo(resource, object, patch));
      }
    }
    for (const check of checks) await check();
  }

  async #checkUndo(resource: GroupVersionResource, object: KubeObject, body: object): Promise<void> {
    const { name = "", namespace } = object.metadata ?? {};
    const key = { name, ...(namespace && { namespace }) };
    await this.ports.client.patch(resource, key, { type: "merge", body }, { dryRun: true }).catch((cause: Error) => {
      // The lab retries after any other failure.
      if (isInvalid(cause))
        throw new Error(`The existing ${object.kind} ${objectName(object)} was changed, and cannot be restored: ${cause.message}`, {
          cause,
        });
    });
  }
}
