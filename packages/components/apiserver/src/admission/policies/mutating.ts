// MutatingAdmissionPolicies: expressions that change writes.
// Source: k8s.io/apiserver pkg/admission/plugin/policy/mutating/dispatcher.go.
import { newInternalError, StatusError } from "@lenj/apimachinery";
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
import { declareVariables, PolicyEvaluation, type PolicyScope } from "./variables.js";

type Policy = KubeObject & admissionregistrationv1.MutatingAdmissionPolicy;

interface CompiledPolicy {
  readonly scope: PolicyScope;
  readonly conditions: readonly Condition[];
  readonly mutations: readonly { readonly isPatch: boolean; readonly expression: string; readonly compiled: Compiled }[];
}

interface Mutated {
  /** Absent if no mutation succeeded. */
  object?: KubeObject;
  /** A mutation that fails does not stop the next. */
  readonly problems: string[];
}

export function mutatingPolicies(tools: AdmissionDependencies & AdmissionTools): AdmissionPlugin {
  const policies = new BoundPolicies<Policy>("mutating", tools);
  const rounds = new Rounds();
  const compile = compiledOnce(compilePolicy);

  /** Undefined: the policy's conditions exclude the write. */
  const mutate = async (bound: BoundPolicy<Policy>, write: MutatingAttributes): Promise<Mutated | undefined> => {
    const { policy, target } = bound;
    const { object, facts } = await policies.factsFor(bound, write);
    const { group, version, resource } = target.resource;
    const served = tools.resources().find(group, version, resource);
    if (object === undefined || served === undefined) return undefined;
    const { codec, declaration } = served;
    const { scope, conditions, mutations } = compile(policy);
    return withAuthorizer(tools.authorizer, write, (authorizer): Mutated | undefined => {
      const { isMatch, errors } = checkConditions(conditions, { ...facts, object, ...authorizer });
      if (errors.length > 0) return { problems: [aggregate(errors)] };
      if (!isMatch) return undefined;
      const mutated: Mutated = { problems: [] };
      for (const { isPatch, expression, compiled } of mutations) {
        let next = mutated.object ?? object;
        const outcome = new PolicyEvaluation(scope, { ...facts, object: next, ...authorizer }).evaluate(compiled, expression);
        try {
          if ("error" in outcome) throw new Error(outcome.error);
          const { shape } = codec.applyType(target.kind);
          next = isPatch ? patchObject(next, outcome.value) : applyOver(next, outcome.value, { kind: target.kind, shape });
        } catch (error) {
          mutated.problems.push((error as Error).message);
          continue;
        }
        // The next mutation sees defaults, too. A result that cannot be decoded fails the request under any failurePolicy.
        const decoded = codec.normalize(next as never, target.kind);
        if (decoded.strictProblems.length > 0 && declaration.definition === undefined)
          throw newInternalError(new Error(`strict decoding error: ${decoded.strictProblems.join(", ")}`));
        mutated.object = decoded.object;
      }
      return mutated;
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
        let hasMutated = false;
        for (const item of bound) {
          const { policy, binding, params } = item;
          const id = [policy, binding, params].map((object) => `${object?.metadata?.namespace}/${object?.metadata?.name}`).join(" ");
          if (!round.isDue(id)) continue;
          const mutated = await mutate(item, write);
          if (mutated === undefined) continue;
          if (policy.spec?.failurePolicy !== "Ignore") refusals.push(...mutated.problems.map((text) => refusalText(policy, binding, text)));
          if (mutated.object !== undefined) {
            write.replaceObject(await convertTo(tools.resources, write, mutated.object, write.kind));
            hasMutated = true;
          }
          round.onSeen(id, { isChanged: false, isRepeatable: policy.spec?.reinvocationPolicy === "IfNeeded" });
        }
        // Upstream repeats every IfNeeded policy after any mutation, even its own or one that changed nothing.
        if (hasMutated) round.repeatAll();
        round.end();
      }
      if (refusals.length > 0) throw refusal(write, refusals, problems.length > 0 ? "Forbidden" : "Invalid");
    },
  };
}

function compilePolicy({ spec = {} }: Policy): CompiledPolicy {
  const hasParams = spec.paramKind !== undefined;
  const scope = declareVariables(spec.variables, hasParams);
  return {
    scope,
    conditions: compileConditions(spec.matchConditions, hasParams),
    mutations: (spec.mutations ?? []).map(({ patchType, jsonPatch, applyConfiguration }) => {
      const isPatch = patchType === "JSONPatch";
      const expression = (isPatch ? jsonPatch : applyConfiguration)?.expression ?? "";
      return { isPatch, expression, compiled: compileExpression(expression, scope.mutationEnvironment) };
    }),
  };
}

function refusalText(policy: KubeObject, binding: KubeObject | undefined, problem: string): string {
  const name = policy.metadata?.name;
  return `policy ${binding === undefined ? `"${name}"` : `'${name}' with binding '${binding.metadata?.name}'`} denied request: ${problem}`;
}

function refusal(write: MutatingAttributes, texts: readonly string[], reason: string): StatusError {
  const { status } = forbid(write, "");
  const details = { ...status.details, causes: texts.map((message) => ({ message })) };
  return new StatusError({ ...status, message: texts[0] ?? "", reason, details } as StatusError["status"]);
}
