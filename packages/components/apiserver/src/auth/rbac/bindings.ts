// Who is bound to which role: an index from subjects to bindings, kept up to date as bindings change.
import type { rbacv1 } from "@lenj/proto/k8s";
import type { KubeObject, ObjectReader, UserInfo } from "../ports.js";
import { formatAccountUser } from "../service-accounts/names.js";

export type Binding = KubeObject & (rbacv1.RoleBinding | rbacv1.ClusterRoleBinding);

export interface BoundSubject {
  readonly binding: Binding;
  readonly subject: rbacv1.Subject;
}

export class BindingIndex {
  /** By namespace ("" for cluster-wide ones) and subject, then by name of the binding. */
  readonly #bound = new Map<string, Map<string, BoundSubject>>();
  readonly #stop: readonly (() => void)[];

  constructor(reader: ObjectReader) {
    this.#stop = ["clusterrolebindings", "rolebindings"].map((resource) =>
      reader.observe<Binding>({ group: "rbac.authorization.k8s.io", resource }, (before, after) => {
        if (before !== undefined) this.#remove(before);
        if (after !== undefined) this.#add(after);
      }),
    );
  }

  close(): void {
    for (const stop of this.#stop) stop();
  }

  /** Each binding of the user once; `namespace` "" gives cluster-wide ones alone. */
  *of(user: UserInfo, namespace: string): Generator<BoundSubject> {
    const seen = new Set<Binding>();
    for (const scope of namespace === "" ? [""] : ["", namespace]) {
      for (const who of [`User ${user.username}`, ...user.groups.map((group) => `Group ${group}`)]) {
        for (const bound of this.#bound.get(`${scope} ${who}`)?.values() ?? []) {
          if (seen.has(bound.binding)) continue;
          seen.add(bound.binding);
          yield bound;
        }
      }
    }
  }

  #add(binding: Binding): void {
    for (const subject of binding.subjects ?? []) {
      const key = keyOf(binding, subject);
      const known = this.#bound.get(key) ?? new Map<string, BoundSubject>();
      this.#bound.set(key, known.set(binding.metadata?.name ?? "", { binding, subject }));
    }
  }

  #remove(binding: Binding): void {
    for (const subject of binding.subjects ?? []) {
      const key = keyOf(binding, subject);
      const known = this.#bound.get(key);
      known?.delete(binding.metadata?.name ?? "");
      if (known?.size === 0) this.#bound.delete(key);
    }
  }
}

/** Service accounts are users of a certain name. */
function keyOf({ metadata }: Binding, { kind, name = "", namespace }: rbacv1.Subject): string {
  const scope = metadata?.namespace ?? "";
  if (kind !== "ServiceAccount") return `${scope} ${kind} ${name}`;
  return `${scope} User ${formatAccountUser({ namespace: namespace || scope, name })}`;
}
