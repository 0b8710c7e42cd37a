// Which policies are about a write, by their own match and by those of their bindings. The same for those that judge and those that change.
// Source: k8s.io/apiserver pkg/admission/plugin/policy/{generic,matching}.
import { getOrInsert } from "@lenj/base";
import type { admissionregistrationv1, metav1 } from "@lenj/proto/k8s";
import type { KubeObject } from "../../auth/ports.js";
import { requestData } from "../expressions/request-data.js";
import { type MatchConstraints, Matcher, type Target } from "../matching/matcher.js";
import { isExemptFromPolicies, type MatchRule } from "../matching/rules.js";
import { versionedObjects } from "../matching/versioned.js";
import type { AdmissionAttributes, AdmissionDependencies, AdmissionTools } from "../ports.js";
import { findParams, paramResource } from "./params.js";

type Binding = KubeObject & {
  readonly spec?: Pick<
    admissionregistrationv1.ValidatingAdmissionPolicyBindingSpec,
    "policyName" | "paramRef" | "matchResources" | "validationActions"
  >;
};
type Policy = KubeObject & {
  readonly spec?:
    | Pick<admissionregistrationv1.ValidatingAdmissionPolicySpec, "paramKind" | "matchConstraints" | "failurePolicy">
    | undefined;
};

export interface BoundPolicy<P> {
  readonly policy: P;
  /** Undefined where the policy itself could not be matched. */
  readonly binding: Binding | undefined;
  readonly target: Target;
  readonly params: KubeObject | null;
}

export interface ConfigurationProblem<P> {
  readonly policy: P;
  readonly binding: Binding | undefined;
  readonly problem: string;
}

const everything: MatchRule = { operations: ["*"], apiGroups: ["*"], apiVersions: ["*"], resources: ["*/*"] };

export class BoundPolicies<P extends Policy> {
  readonly #kind: "validating" | "mutating";
  readonly #tools: AdmissionDependencies & AdmissionTools;
  readonly #matcher: Matcher;

  constructor(kind: "validating" | "mutating", tools: AdmissionDependencies & AdmissionTools) {
    this.#kind = kind;
    this.#tools = tools;
    this.#matcher = new Matcher(tools.reader, tools.resources);
  }

  async find(write: AdmissionAttributes): Promise<{ readonly bound: BoundPolicy<P>[]; readonly problems: ConfigurationProblem<P>[] }> {
    const bound: BoundPolicy<P>[] = [];
    const problems: ConfigurationProblem<P>[] = [];
    if (isExemptFromPolicies(write)) return { bound, problems };
    const group = "admissionregistration.k8s.io";
    const policies = this.#tools.reader.list<P>({ group, resource: `${this.#kind}admissionpolicies` });
    if (policies.length === 0) return { bound, problems };
    const bindings = this.#tools.reader.list<Binding>({ group, resource: `${this.#kind}admissionpolicybindings` });
    for (const policy of policies) {
      const own = bindings.filter(({ spec }) => spec?.policyName === policy.metadata?.name);
      if (own.length === 0) continue;
      const target = await this.#matcher.find(constraintsOf(policy.spec?.matchConstraints), write);
      if (target === undefined) continue;
      const { paramKind } = policy.spec ?? {};
      const params = paramKind && paramResource(this.#tools.resources(), paramKind);
      if (params instanceof Error) {
        problems.push({ policy, binding: undefined, problem: `failed to configure policy: ${params.message}` });
        continue;
      }
      for (const binding of own) {
        const { matchResources, paramRef } = binding.spec ?? {};
        const isWanted = matchResources === undefined || (await this.#matcher.find(constraintsOf(matchResources), write)) !== undefined;
        if (!isWanted) continue;
        try {
          const all = findParams(params, paramRef, write.namespace);
          bound.push(...all.map((params) => ({ policy, binding, target, params })));
        } catch (error) {
          problems.push({ policy, binding, problem: `failed to configure binding: ${(error as Error).message}` });
        }
      }
    }
    return { bound, problems: problems.filter(({ policy }) => policy.spec?.failurePolicy !== "Ignore") };
  }

  /** What the policy's expressions may know of the write. */
  async factsFor(
    { target, params }: BoundPolicy<P>,
    write: AdmissionAttributes,
  ): Promise<{ readonly object: KubeObject | undefined; readonly facts: Readonly<Record<string, unknown>> }> {
    const { object, oldObject = null } = await versionedObjects(this.#tools.resources, write, target.kind);
    const namespace = write.kind.group === "" && write.kind.kind === "Namespace" ? undefined : await this.#matcher.namespaceOf(write);
    return { object, facts: { oldObject, request: requestData(write, target), params, namespaceObject: namespaceData(namespace) } };
  }
}

/** Keeps what `compile` makes of a policy for as long as the policy is as it is. */
export function compiledOnce<P extends object, C>(compile: (policy: P) => C): (policy: P) => C {
  const compiled = new WeakMap<P, C>();
  return (policy) => {
    return getOrInsert(compiled, policy, () => compile(policy));
  };
}

function constraintsOf(resources: admissionregistrationv1.MatchResources = {}): MatchConstraints {
  const { resourceRules = [], excludeResourceRules = [], matchPolicy, namespaceSelector, objectSelector } = resources;
  return {
    rules: resourceRules.length === 0 ? [everything] : resourceRules,
    excluded: excludeResourceRules,
    matchPolicy,
    namespaceSelector: namespaceSelector as metav1.LabelSelector | undefined,
    objectSelector: objectSelector as metav1.LabelSelector | undefined,
  };
}

/** What expressions may know of a namespace. */
function namespaceData(namespace: KubeObject | undefined): object | null {
  if (namespace === undefined) return null;
  const { managedFields: _managedFields, ownerReferences: _ownerReferences, ...metadata } = namespace.metadata ?? {};
  return { ...namespace, metadata };
}
