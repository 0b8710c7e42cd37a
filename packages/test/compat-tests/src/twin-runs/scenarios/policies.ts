// Admission policies and CEL. Each policy matches only the namespace of its scenario.
import { type Fields, type Operation, patch, post, remove } from "../scenario.js";
import { applyConfigurations, deviceSelectors, doubtful, evaluated, jsonPatches } from "./cel-expressions.js";
import type { Dice, Family } from "./dice.js";

const configMaps = "/api/v1/namespaces/$ns/configmaps";
const configMap = { metadata: { name: "a" }, data: { a: "1", b: "x y" } };
const variables = [
  { name: "size", expression: "size(object.data)" },
  { name: "kind", expression: "request.kind" },
];
const matchConstraints = {
  namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": "$ns" } },
  resourceRules: [{ apiGroups: [""], apiVersions: ["v1"], resources: ["configmaps"], operations: ["CREATE", "UPDATE"] }],
};

type Type = "validating" | "mutating";
const pathOf = (type: Type, suffix = "ies"): string => `/apis/admissionregistration.k8s.io/v1/${type}admissionpolic${suffix}`;
const policyOf = (spec: Fields): Fields => ({ metadata: { name: "$ns" }, spec: { matchConstraints, variables, ...spec } });

/** Upstream reads changed policies once a second. */
function withPolicy(type: Type, spec: Fields, binding: Fields): Operation[] {
  return [
    post(pathOf(type), policyOf(spec)),
    post(pathOf(type, "ybindings"), { metadata: { name: "$ns" }, spec: { policyName: "$ns", ...binding } }),
    { waitMs: 3_000 },
    post(configMaps, configMap),
    patch(`${configMaps}/a`, { data: { d: "4" } }),
    remove(`${pathOf(type, "ybindings")}/$ns`),
    remove(`${pathOf(type)}/$ns`),
  ];
}

function mutationOf(dice: Dice): Fields {
  return dice.chance(0.5)
    ? { patchType: "JSONPatch", jsonPatch: { expression: dice.pick(...jsonPatches) } }
    : { patchType: "ApplyConfiguration", applyConfiguration: { expression: dice.pick(...applyConfigurations) } };
}

/** Which expressions a policy or a DeviceClass may have. */
export const policyChecks: Family = {
  mode: "api",
  weight: 0.3,
  generate(dice) {
    const validations = [{ expression: "true" }];
    const check = (): Operation => {
      const expression = dice.pick(...doubtful);
      const spec = dice.pick<Fields>(
        { validations: [{ expression }] },
        { validations: [{ expression: "true", messageExpression: expression }] },
        { validations, matchConditions: [{ name: "c", expression }] },
        { validations, variables: [{ name: "v", expression }] },
        { auditAnnotations: [{ key: "k", valueExpression: expression }] },
      );
      return post(`${pathOf("validating")}?dryRun=All`, policyOf(spec));
    };
    const selectors = [{ cel: { expression: dice.pick(...deviceSelectors) } }];
    const deviceClass = post("/apis/resource.k8s.io/v1/deviceclasses?dryRun=All", { metadata: { name: "$ns" }, spec: { selectors } });
    return { setup: [], operations: [...dice.moves(8, check), deviceClass] };
  },
};

/** Each value, and each error of an evaluation, comes back as a warning. */
export const policyValues: Family = {
  mode: "api",
  weight: 0.2,
  generate(dice) {
    const validations = Array.from({ length: 10 }, () => dice.pick(...evaluated)).map((expression, index) => ({
      expression: `size([${expression}]) == 0`,
      messageExpression: `'${index}: %s'.format([dyn(${expression})])`,
    }));
    return { setup: [], operations: withPolicy("validating", { validations }, { validationActions: ["Warn"] }) };
  },
};

export const policyEffects: Family = {
  mode: "api",
  weight: 0.4,
  generate(dice) {
    const check = (): string =>
      dice.pick("true", "variables.size > 2", "object.data.missing == ''", "authorizer.requestResource.check('get').allowed()");
    const common = {
      ...dice.some({ failurePolicy: "Ignore" }),
      ...dice.some({ matchConditions: [{ name: "c", expression: dice.pick("oldObject == null", "oldObject.data.a == '1'") }] }, 0.2),
      ...dice.some({ paramKind: { apiVersion: "v1", kind: dice.pick("Secret", "Secret", "Missing") } }, 0.15),
    };
    const binding = dice.some({ paramRef: { name: "missing", parameterNotFoundAction: dice.pick("Allow", "Deny") } }, 0.5);
    if (dice.chance(0.65)) {
      const spec = { ...common, reinvocationPolicy: dice.pick("Never", "IfNeeded"), mutations: [mutationOf(dice), mutationOf(dice)] };
      return { setup: [], operations: withPolicy("mutating", spec, binding) };
    }
    const validation = (): Fields => ({
      expression: check(),
      ...dice.some({
        reason: "Forbidden",
        message: "refused",
        messageExpression: dice.pick("'by ' + request.name", "string(object.spec)"),
      }),
    });
    const auditAnnotations = [{ key: "k", valueExpression: dice.pick("string(variables.size)", "null", "string(object.spec)") }];
    const spec = { ...common, validations: [validation(), validation()], ...dice.some({ auditAnnotations }) };
    const validationActions = dice.pick(["Deny"], ["Warn"], ["Audit"], ["Deny", "Audit"]);
    return { setup: [], operations: withPolicy("validating", spec, { ...binding, validationActions }) };
  },
};
