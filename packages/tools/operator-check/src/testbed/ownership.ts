// Which objects of a lab belong to a run. Only those are deleted after it. Pure.
//
// O1. An object that existed before the run never belongs to it.
// O2. A new object belongs to the run if a step or the operator created it, if the campaign created its namespace or its CRD, if its
//     owner belongs to the run, or if it is a PVC from the templates of one of the run's StatefulSets.
import type { KubeObject } from "@lenj/client";
import type { appsv1 } from "@lenj/proto/k8s";
import { crdsOf, groupOf, nameOf, ofKind } from "./objects.js";

export const uidOf = ({ metadata }: KubeObject): string => metadata?.uid ?? "";

/** Controllers create them again for as long as their namespace exists. */
const namespaceDefaults = ["ServiceAccount/default", "ConfigMap/kube-root-ca.crt"];

export class Ownership {
  /** By UID; with the deleted ones. */
  readonly #seen = new Map<string, KubeObject>();
  readonly #deleted = new Set<string>();
  readonly #own = new Set<string>();

  /** `installed` has the namespaces and CRDs that the campaign created. */
  constructor(readonly installed: readonly KubeObject[]) {}

  /** Call it only for objects that are newer than the run (O1). */
  observe(object: KubeObject, isDeleted = false): void {
    this.#seen.set(uidOf(object), object);
    if (isDeleted) this.#deleted.add(uidOf(object));
  }

  claim(object: KubeObject): void {
    this.#own.add(uidOf(object));
    if (!this.#seen.has(uidOf(object))) this.observe(object);
  }

  /** The run's objects that still exist. */
  get remaining(): KubeObject[] {
    for (let size = -1; size !== this.#own.size;) {
      size = this.#own.size;
      for (const [uid, object] of this.#seen) if (this.isOwn(object)) this.#own.add(uid);
    }
    return [...this.#seen].filter(([uid]) => this.#own.has(uid) && !this.#deleted.has(uid)).map(([, object]) => object);
  }

  /** The garbage collector has yet to delete it. */
  isGarbage({ metadata }: KubeObject): boolean {
    const owners = metadata?.ownerReferences ?? [];
    return !metadata?.deletionTimestamp && owners.length > 0 && owners.every(({ uid = "" }) => this.#deleted.has(uid));
  }

  /** O2. */
  isOwn(object: KubeObject): boolean {
    if (this.#own.has(uidOf(object))) return true;
    const { namespace, name } = nameOf(object);
    if (namespaceDefaults.includes(`${object.kind}/${name}`)) return false;
    if (ofKind(this.installed, "Namespace").some((one) => nameOf(one).name === namespace)) return true;
    if (crdsOf(this.installed).some(({ spec }) => spec?.group === groupOf(object) && spec.names?.kind === object.kind)) return true;
    if (!this.#seen.has(uidOf(object))) return false;
    if (object.metadata?.ownerReferences?.some(({ uid = "" }) => this.#own.has(uid))) return true;
    return (
      object.kind === "PersistentVolumeClaim" &&
      ofKind<appsv1.StatefulSet>([...this.#seen.values()], "StatefulSet")
        .filter((set) => this.#own.has(uidOf(set)) && nameOf(set).namespace === namespace)
        .some((set) =>
          set.spec?.volumeClaimTemplates?.some((template) => name.replace(/\d+$/, "") === `${nameOf(template).name}-${nameOf(set).name}-`),
        )
    );
  }
}
