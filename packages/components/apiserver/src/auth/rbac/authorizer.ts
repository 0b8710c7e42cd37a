// Role-based access control: who is bound to which rules, kept compiled from roles and bindings as they change.
//
// Owns:  the compiled rules of roles. Who is bound to them: rbac-bindings.ts.
// A1. Rules only ever allow; a request that none allows gets no opinion.
// A2. A binding to a role that does not exist grants nothing.
// A3. Aggregated cluster roles are computed here from their parts, so that they hold from the first moment.
// Source: plugin/pkg/auth/authorizer/rbac.
import { compileLabelSelector, newNotFound } from "@lenj/apimachinery";
import type { rbacv1 } from "@lenj/proto/k8s";
import type { AuthorizationResult, Authorizer, AuthorizerAttributes, KubeObject, ObjectReader, SubjectRules, UserInfo } from "../ports.js";
import { joinProblems } from "../problems.js";
import { BindingIndex } from "./bindings.js";
import { RuleIndex } from "./rules.js";

const group = "rbac.authorization.k8s.io";

export class RBACAuthorizer implements Authorizer {
  readonly #bindings: BindingIndex;
  readonly #compiled = new WeakMap<object, RuleIndex>();
  /** By name; any change of a cluster role may change what others are made of. */
  readonly #aggregated = new Map<string, RuleIndex>();
  readonly #stop: () => void;

  constructor(readonly reader: ObjectReader) {
    this.#bindings = new BindingIndex(reader);
    this.#stop = reader.observe<KubeObject>({ group, resource: "clusterroles" }, () => this.#aggregated.clear());
  }

  close(): void {
    this.#bindings.close();
    this.#stop();
  }

  authorize(attributes: AuthorizerAttributes): AuthorizationResult {
    const missing: string[] = [];
    for (const { binding, subject } of this.#bindings.of(attributes.user, attributes.namespace)) {
      const { metadata, roleRef } = binding;
      const index = this.#indexOf(roleRef, metadata?.namespace ?? "");
      if (index === undefined) missing.push(notFound(roleRef));
      if (index?.allows(attributes) !== true) continue;
      const by =
        metadata?.namespace === undefined
          ? `ClusterRoleBinding "${metadata?.name}"`
          : `RoleBinding "${metadata.name}/${metadata.namespace}"`;
      return {
        decision: "allow",
        reason: `RBAC: allowed by ${by} of ${roleRef?.kind} "${roleRef?.name}" to ${describeSubject(subject, metadata?.namespace)}`,
      };
    }
    return { decision: "noOpinion", reason: missing.length === 0 ? "" : `RBAC: ${joinProblems(missing)}` };
  }

  rulesFor(user: UserInfo, namespace: string): SubjectRules {
    const { rules, problems } = this.rulesOf(user, namespace);
    const list = (values: readonly string[] | undefined): string[] => [...(values ?? [])];
    return {
      resourceRules: rules
        .filter((rule) => (rule.resources ?? []).length > 0)
        .map((rule) => ({
          verbs: list(rule.verbs),
          apiGroups: list(rule.apiGroups),
          resources: list(rule.resources),
          ...(rule.resourceNames === undefined ? {} : { resourceNames: list(rule.resourceNames) }),
        })),
      nonResourceRules: rules
        .filter((rule) => (rule.nonResourceURLs ?? []).length > 0)
        .map((rule) => ({ verbs: list(rule.verbs), nonResourceURLs: list(rule.nonResourceURLs) })),
      incomplete: false,
      ...(problems.length > 0 && { evaluationError: joinProblems(problems) }),
    };
  }

  /** Every rule a user has in a namespace ("": cluster-wide only), and which roles there should be. */
  rulesOf(user: UserInfo, namespace: string): { readonly rules: readonly rbacv1.PolicyRule[]; readonly problems: readonly string[] } {
    const rules: rbacv1.PolicyRule[] = [];
    const problems: string[] = [];
    for (const { binding } of this.#bindings.of(user, namespace)) {
      const found = this.rulesOfRole(binding.roleRef, binding.metadata?.namespace ?? "");
      if (found === undefined) problems.push(notFound(binding.roleRef));
      else rules.push(...found);
    }
    return { rules, problems };
  }

  /** The rules behind a reference; `namespace` is the binding's. Undefined: there is no such role. */
  rulesOfRole(reference: rbacv1.RoleRef | undefined, namespace: string): readonly rbacv1.PolicyRule[] | undefined {
    return this.#indexOf(reference, namespace)?.rules;
  }

  #indexOf(reference: rbacv1.RoleRef | undefined, namespace: string): RuleIndex | undefined {
    const { kind, name = "" } = reference ?? {};
    const isLocal = kind === "Role";
    const role = this.reader.get<KubeObject & rbacv1.ClusterRole>(
      { group, resource: isLocal ? "roles" : "clusterroles" },
      isLocal ? namespace : undefined,
      name,
    );
    if (role === undefined) return undefined;
    const isAggregated = role.aggregationRule?.clusterRoleSelectors !== undefined;
    let index = isAggregated ? this.#aggregated.get(name) : this.#compiled.get(role);
    if (index === undefined) {
      index = new RuleIndex(this.#clusterRoleRules(role));
      if (isAggregated) this.#aggregated.set(name, index);
      else this.#compiled.set(role, index);
    }
    return index;
  }

  /** `seen` ends cycles of roles that select each other. */
  #clusterRoleRules(role: rbacv1.ClusterRole, seen: ReadonlySet<string> = new Set()): readonly rbacv1.PolicyRule[] {
    const selectors = role.aggregationRule?.clusterRoleSelectors;
    if (selectors === undefined) return role.rules ?? [];
    const compiled = selectors.map((selector) => compileLabelSelector(selector as never));
    const visited = new Set([...seen, role.metadata?.name ?? ""]);
    const parts = this.reader.list<KubeObject & rbacv1.ClusterRole>({ group, resource: "clusterroles" });
    return parts
      .filter(
        (part) => !visited.has(part.metadata?.name ?? "") && compiled.some((selector) => selector.matches(part.metadata?.labels ?? {})),
      )
      .flatMap((part) => [...this.#clusterRoleRules(part, visited)]);
  }
}

/** In the words of upstream's caches, which know the singular. */
function notFound({ kind = "", name = "" }: Partial<rbacv1.RoleRef> = {}): string {
  return newNotFound({ group, resource: kind.toLowerCase() }, name).message;
}

function describeSubject(subject: rbacv1.Subject, bindingNamespace = ""): string {
  return subject.kind === "ServiceAccount"
    ? `ServiceAccount "${subject.name}/${subject.namespace || bindingNamespace}"`
    : `${subject.kind} "${subject.name}"`;
}
