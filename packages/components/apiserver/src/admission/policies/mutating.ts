// MutatingAdmissionPolicies: expressions that change writes.
// Source: k8s.io/apiserver pkg/admission/plugin/policy/mutating/dispatcher.go.
import { StatusError, semanticEqual, withoutKind } from "@lenj/apimachinery";
import { mutationTypes } from "@lenj/apimachinery/cel";
import type { admissionregistrationv1 } from "@lenj/proto/k8s";
import type { KubeObject } from "../../auth/ports.js";
import { withAuthorizer } from "../expressions/authorizer.js";
import { type Compiled, type Condition, checkConditions, compileConditions, compileExpression } from "../expressions/conditions.js";
import { Rounds } from "../matching/rounds.js";
import { convertTo } from "../matching/versioned.js";
import type { AdmissionDependencies, AdmissionPlugin, AdmissionTools, MutatingAttributes } from "../ports.js";
import { aggregate, forbid } from "../refusal.js";
import { BoundPolicies, type BoundPolicy, compiledOnce } from "./bound-policies.js";
import { applyOver, patchObject } from "./mutations.js";
import { conditionEnvironment, declareVariables, PolicyEvaluation, type PolicyScope } from "./variables.js";

type Policy = KubeObject & admissionregistrationv1.MutatingAdmissionPolicy;

interface CompiledPolicy {
  readonly scope: PolicyScope;
  readonly conditions: readonly Condition[];
  readonly mutations: readonly { readonly isPatch: boolean; readonly expression: string; readonly compiled: Compiled }[];
}

/** Undefined: the policy's conditions exclude the write. */
type Mutated = { readonly object: KubeObject } | { readonly problem: string } | undefined;

export function mutatingPolicies(tools: AdmissionDependencies & AdmissionTools): AdmissionPlugin {
  const policies = new BoundPolicies<Policy>("mutating", tools);
  const rounds = new Rounds();
  const compile = compiledOnce(compilePolicy);

  const mutate = async (bound: BoundPolicy<Policy>, write: MutatingAttributes): Promise<Mutated> => {
    const { policy, target } = bound;
    const { object, facts } = await policies.factsFor(bound, write);
    const { group, version, resource } = target.resource;
    const codec = tools.resources().find(group, version, resource)?.codec;
    if (object === undefined || codec === undefined) return undefined;
    const { scope, conditions, mutations } = compile(policy);
    return withAuthorizer(tools.authorizer, write, (authorizer): Mutated => {
      const { isMatch, errors } = checkConditions(conditions, { ...facts, object, authorizer });
      if (errors.length > 0) return { problem: aggregate(errors) };
      if (!isMatch) return undefined;
      let next = object;
      for (const { isPatch, expression, compiled: program } of mutations) {
        const outcome = new PolicyEvaluation(scope, { ...facts, object: next, authorizer }).evaluate(program, expression);
        if ("error" in outcome) return { problem: outcome.error };
        try {
          const { shape } = codec.applyType(target.kind);
          next = isPatch ? patchObject(next, outcome.value) : applyOver(next, outcome.value, { kind: target.kind, shape });
          // The next mutation sees defaults, too.
          next = codec.normalize(next as never, target.kind).object as KubeObject;
        } catch (error) {
          return { problem: (error as Error).message };
        }
      }
      return { object: next };
    });
  };

  return {
    name: "MutatingAdmissionPolicy",
    handles: (operation) => operation === "CREATE" || operation === "UPDATE",
    admit: async (write) => {
      const { bound, problems } = await policies.find(write);
      const refusals = problems.map(({ policy, binding, problem }) => refusalText(policy, binding, problem));
      if (bound.length > 0) {
        const round = rounds.open(write);
        for (const item of bound) {
          const { policy, binding, params } = item;
          const id = [policy, binding, params].map((object) => `${object?.metadata?.namespace}/${object?.metadata?.name}`).join(" ");
          if (!round.isDue(id)) continue;
          const mutated = await mutate(item, write);
          if (mutated === undefined) continue;
          if ("problem" in mutated) {
            if (policy.spec?.failurePolicy !== "Ignore") refusals.push(refusalText(policy, binding, mutated.problem));
            continue;
          }
          const before = { ...write.object };
          write.replaceObject(await convertTo(tools.resources, write, mutated.object, write.kind));
          // Whether an object names its kind is no difference.
          const isChanged = !semanticEqual(withoutKind(before ?? {}), withoutKind(write.object ?? {}));
          round.onSeen(id, { isChanged, isRepeatable: policy.spec?.reinvocationPolicy === "IfNeeded" });
        }
        round.end();
      }
      if (refusals.length > 0) throw refusal(write, refusals, problems.length > 0 ? "Forbidden" : "Invalid");
    },
  };
}

function compilePolicy({ spec = {} }: Policy): CompiledPolicy {
  const hasParams = spec.paramKind !== undefined;
  const scope = declareVariables(spec.variables, { hasParams, typeNamed: mutationTypes });
  return {
    scope,
    conditions: compileConditions(spec.matchConditions, conditionEnvironment({ hasParams })),
    mutations: (spec.mutations ?? []).map(({ patchType, jsonPatch, applyConfiguration }) => {
      const isPatch = patchType === "JSONPatch";
      const expression = (isPatch ? jsonPatch : applyConfiguration)?.expression ?? "";
      return { isPatch, expression, compiled: compileExpression(expression, scope.environment, isPatch ? "list" : "struct") };
    }),
  };
}

function refusalText(policy: KubeObject, binding: KubeObject | undefined, problem: string): string {
  const by = binding === undefined ? "" : ` with binding '${binding.metadata?.name}'`;
  return `policy '${policy.metadata?.name}'${by} denied request: ${problem}`;
}

function refusal(write: MutatingAttributes, texts: readonly string[], reason: string): StatusError {
  const { status } = forbid(write, "");
  const details = { ...status.details, causes: texts.map((message) => ({ message })) };
  return new StatusError({ ...status, message: texts[0] ?? "", reason, details } as StatusError["status"]);
}
