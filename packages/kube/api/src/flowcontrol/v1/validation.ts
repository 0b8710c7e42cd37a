// Who waits for whom at the api-server. Source: pkg/apis/flowcontrol/validation.
import {
  type FieldError,
  FieldPath,
  forbidden,
  invalid,
  isDNS1123Label,
  isDNS1123Subdomain,
  notSupported,
  required,
  semanticEqual,
} from "@lenj/apimachinery";
import type { flowcontrolv1 } from "@lenj/proto/k8s";
import { checkEach, checkOneOf, checkOptionalOneOf, checkRange, checkRequired, checkRule, checkUnique } from "../../validation/checks.js";

const root = FieldPath.of("spec");
const precedenceMax = 10_000;
const queuesMax = 10_000_000;
const hashBitsMax = 60;
const verbs = ["create", "delete", "deletecollection", "get", "list", "patch", "proxy", "update", "watch"];

const fixedSchema = (name: string, matchingPrecedence: number, ...groups: string[]): flowcontrolv1.FlowSchemaSpec => ({
  priorityLevelConfiguration: { name },
  matchingPrecedence,
  rules: [
    {
      subjects: groups.map((group) => ({ kind: "Group", group: { name: `system:${group}` } })),
      resourceRules: [{ verbs: ["*"], apiGroups: ["*"], resources: ["*"], clusterScope: true, namespaces: ["*"] }],
      nonResourceRules: [{ verbs: ["*"], nonResourceURLs: ["*"] }],
    },
  ],
});
/** The mandatory objects, whose specs cannot change. */
const fixedSchemas: ReadonlyMap<string, object> = new Map([
  ["exempt", fixedSchema("exempt", 1, "masters")],
  [
    "catch-all",
    { ...fixedSchema("catch-all", precedenceMax, "unauthenticated", "authenticated"), distinguisherMethod: { type: "ByUser" } },
  ],
]);
const fixedLevels: ReadonlyMap<string, object> = new Map([
  ["exempt", { type: "Exempt" }],
  ["catch-all", { type: "Limited", limited: { nominalConcurrencyShares: 5, lendablePercent: 0, limitResponse: { type: "Reject" } } }],
]);

function checkFixed(name = "", spec: object = {}, fixed: object | undefined, except = ""): FieldError[] {
  return fixed === undefined || semanticEqual(spec, fixed)
    ? []
    : [invalid(root, spec, `spec of '${name}' ${except}must equal the fixed value`)];
}

export function validateFlowSchema({ metadata, spec }: flowcontrolv1.FlowSchema): FieldError[] {
  const { matchingPrecedence: precedence = 0, distinguisherMethod, priorityLevelConfiguration, rules } = spec ?? {};
  const path = root.child("matchingPrecedence");
  const level = root.child("priorityLevelConfiguration", "name");
  return [
    ...(precedence <= 0 ? [invalid(path, precedence, "must be a positive value")] : []),
    ...(precedence > precedenceMax ? [invalid(path, precedence, `must not be greater than ${precedenceMax}`)] : []),
    ...(precedence === 1 && metadata?.name !== "exempt"
      ? [invalid(path, precedence, "only the schema named 'exempt' may have matchingPrecedence 1")]
      : []),
    ...checkOptionalOneOf(distinguisherMethod?.type, root.child("distinguisherMethod", "type"), ["ByNamespace", "ByUser"]),
    ...(priorityLevelConfiguration?.name
      ? checkRule(priorityLevelConfiguration.name, level, isDNS1123Subdomain)
      : [required(level, "must reference a priority level")]),
    ...checkEach(rules, root.child("rules"), ({ subjects = [], resourceRules = [], nonResourceRules = [] }, at) => [
      ...(subjects.length === 0 ? [required(at.child("subjects"), "subjects must contain at least one value")] : []),
      ...checkEach(subjects, at.child("subjects"), checkSubject),
      ...(resourceRules.length + nonResourceRules.length === 0
        ? [required(at, "at least one of resourceRules and nonResourceRules has to be non-empty")]
        : []),
      ...checkEach(resourceRules, at.child("resourceRules"), checkResourceRule),
      ...checkEach(nonResourceRules, at.child("nonResourceRules"), checkURLRule),
    ]),
    ...checkFixed(metadata?.name, spec, fixedSchemas.get(metadata?.name ?? "")),
  ];
}

const subjectFields = { Group: "group", ServiceAccount: "serviceAccount", User: "user" } as const;

function checkSubject(subject: flowcontrolv1.Subject, path: FieldPath): FieldError[] {
  const { kind = "" } = subject;
  if (!Object.hasOwn(subjectFields, kind)) return [notSupported(path.child("kind"), kind, Object.keys(subjectFields))];
  const wanted = subjectFields[kind as keyof typeof subjectFields];
  const at = path.child(wanted);
  const named = subject[wanted];
  const errors =
    named === undefined
      ? [required(at, `${wanted} is required when subject kind is '${kind}'`)]
      : checkRequired(named.name, at.child("name"));
  if (wanted === "serviceAccount" && subject.serviceAccount !== undefined) {
    const { name = "", namespace = "" } = subject.serviceAccount;
    if (name !== "" && name !== "*") errors.push(...checkRule(name, at.child("name"), isDNS1123Subdomain));
    errors.push(
      ...(namespace === ""
        ? [required(at.child("namespace"), "must specify namespace for service account")]
        : checkRule(namespace, at.child("namespace"), isDNS1123Label)),
    );
  }
  for (const [other, field] of Object.entries(subjectFields))
    if (field !== wanted && subject[field] !== undefined)
      errors.push(forbidden(path.child(field), `${field} is forbidden when subject kind is not '${other}'`));
  return errors;
}

interface ListRule {
  readonly missing: string;
  /** What may not stand beside `*`. */
  readonly others: string;
}

function checkList(names: readonly string[], path: FieldPath, { missing, others }: ListRule): FieldError[] {
  if (names.length === 0) return [required(path, missing)];
  return names.length > 1 && names.includes("*") ? [invalid(path, names, `if '*' is present, must not specify other ${others}`)] : [];
}

function checkVerbs(names: readonly string[], path: FieldPath): FieldError[] {
  const errors = checkList(names, path, { missing: "verbs must contain at least one value", others: "verbs" });
  const isKnown = names.includes("*") || names.every((name) => verbs.includes(name));
  return isKnown ? errors : [...errors, notSupported(path, names, verbs)];
}

function checkResourceRule(rule: flowcontrolv1.ResourcePolicyRule, path: FieldPath): FieldError[] {
  const namespaces = rule.namespaces ?? [];
  const namespacesPath = path.child("namespaces");
  return [
    ...checkVerbs(rule.verbs ?? [], path.child("verbs")),
    ...checkList(rule.apiGroups ?? [], path.child("apiGroups"), {
      missing: "resource rules must supply at least one api group",
      others: "api groups",
    }),
    ...checkList(rule.resources ?? [], path.child("resources"), {
      missing: "resource rules must supply at least one resource",
      others: "resources",
    }),
    ...(namespaces.length === 0 && rule.clusterScope === true
      ? []
      : checkList(namespaces, namespacesPath, {
          missing: "resource rules that are not cluster scoped must supply at least one namespace",
          others: "namespaces",
        })),
    ...(namespaces.includes("*")
      ? []
      : checkEach(namespaces, namespacesPath, (name, at) =>
          isDNS1123Label(name).map((message) => invalid(at, name, `each member of this list must be '*' or a DNS-1123 label; ${message}`)),
        )),
  ];
}

function checkURLRule(rule: flowcontrolv1.NonResourcePolicyRule, path: FieldPath): FieldError[] {
  const urls = rule.nonResourceURLs ?? [];
  const at = path.child("nonResourceURLs");
  return [
    ...checkVerbs(rule.verbs ?? [], path.child("verbs")),
    ...checkList(urls, at, { missing: "nonResourceURLs must contain at least one value", others: "non-resource URLs" }),
    ...(urls.includes("*") ? [] : checkEach(urls, at, (url, place) => checkRule(url, place, mistakeInURL))),
  ];
}

function mistakeInURL(url: string): string[] {
  if (url === "") return ["must not be empty"];
  if (!url.startsWith("/")) return ["must start with slash"];
  if (url.includes(" ")) return ["must not contain white-space"];
  if (url.includes("//")) return ["must not contain double slash"];
  return /^[^*]*(\/\*)?$/.test(url) ? [] : ["wildcard can only do suffix matching"];
}

export function validatePriorityLevel({ metadata, spec }: flowcontrolv1.PriorityLevelConfiguration): FieldError[] {
  const { type = "", limited, exempt } = spec ?? {};
  const [limitedPath, exemptPath] = [root.child("limited"), root.child("exempt")];
  const isExempt = type === "Exempt";
  const { name = "" } = metadata ?? {};
  const retired = "flowcontrol.k8s.io/v1beta3-preserve-zero-concurrency-shares";
  return [
    ...(metadata?.annotations?.[retired] === undefined ? [] : [forbidden("metadata.annotations", `annotation '${retired}' is forbidden`)]),
    ...(isExempt === (name === "exempt") ? [] : [invalid(root.child("type"), type, "must be 'Exempt' if and only if `name` is 'exempt'")]),
    ...checkOneOf(type, root.child("type"), ["Exempt", "Limited"]),
    ...(isExempt && limited !== undefined ? [forbidden(limitedPath, "must be nil if the type is not Limited")] : []),
    ...(type === "Limited" && exempt !== undefined ? [forbidden(exemptPath, "must be nil if the type is Limited")] : []),
    ...(type === "Limited" && limited === undefined ? [required(limitedPath, "must not be empty when type is Limited")] : []),
    ...(type === "Limited" && limited !== undefined ? checkLimited(limited, limitedPath) : []),
    ...(isExempt && exempt !== undefined ? checkShares(exempt, exemptPath) : []),
    ...(name === "exempt"
      ? checkFixed(name, spec, { ...fixedLevels.get(name), ...(exempt && { exempt }) }, "except the 'spec.exempt' field ")
      : checkFixed(name, spec, fixedLevels.get(name))),
  ];
}

function checkShares(
  { nominalConcurrencyShares: shares = 0, lendablePercent }: flowcontrolv1.ExemptPriorityLevelConfiguration,
  path: FieldPath,
): FieldError[] {
  return [
    ...(shares < 0 ? [invalid(path.child("nominalConcurrencyShares"), shares, "must be a non-negative integer")] : []),
    ...checkRange(lendablePercent, path.child("lendablePercent"), 0, 100),
  ];
}

function checkLimited(limited: flowcontrolv1.LimitedPriorityLevelConfiguration, path: FieldPath): FieldError[] {
  const { limitResponse, borrowingLimitPercent: borrowed = 0 } = limited;
  const response = path.child("limitResponse");
  const queuing = response.child("queuing");
  const type = limitResponse?.type;
  return [
    ...checkShares(limited, path),
    ...checkOneOf(type, response.child("type"), ["Queue", "Reject"]),
    ...(type === "Reject" && limitResponse?.queuing !== undefined
      ? [forbidden(queuing, "must be nil if limited.limitResponse.type is not Limited")]
      : []),
    ...(type === "Queue" && limitResponse?.queuing === undefined
      ? [required(queuing, "must not be empty if limited.limitResponse.type is Limited")]
      : []),
    ...(type === "Queue" && limitResponse?.queuing !== undefined ? checkQueuing(limitResponse.queuing, queuing) : []),
    ...(borrowed < 0 ? [invalid(path.child("borrowingLimitPercent"), borrowed, "if specified, must be a non-negative integer")] : []),
  ];
}

function checkQueuing(
  { queueLengthLimit = 0, queues = 0, handSize = 0 }: flowcontrolv1.QueuingConfiguration,
  path: FieldPath,
): FieldError[] {
  const hand = (message: string): FieldError[] => [invalid(path.child("handSize"), handSize, message)];
  const checkHand = (): FieldError[] => {
    if (handSize <= 0) return hand("must be positive");
    if (handSize > queues) return hand(`should not be greater than queues (${queues})`);
    if (Math.ceil(Math.log2(queues) * handSize) <= hashBitsMax) return [];
    return hand(`required entropy bits of deckSize ${queues} and handSize ${handSize} should not be greater than ${hashBitsMax}`);
  };
  return [
    ...(queueLengthLimit <= 0 ? [invalid(path.child("queueLengthLimit"), queueLengthLimit, "must be positive")] : []),
    ...(queues <= 0 ? [invalid(path.child("queues"), queues, "must be positive")] : []),
    ...(queues > queuesMax ? [invalid(path.child("queues"), queues, `must not be greater than ${queuesMax}`)] : []),
    ...checkHand(),
  ];
}

export function validateConditionTypes({ status }: flowcontrolv1.FlowSchema | flowcontrolv1.PriorityLevelConfiguration): FieldError[] {
  const path = FieldPath.of("status", "conditions");
  const types = status?.conditions?.map(({ type = "" }) => type);
  return [...checkEach(types, path, (type, at) => checkRequired(type, at.child("type"))), ...checkUnique(types, path, "type")];
}
