// Which names a definition gets, and what its conditions say of it. Names are unique within a group; whoever was first keeps them.
// Source: k8s.io/apiextensions-apiserver pkg/controller/{status,establish,apiapproval}, pkg/apihelpers.
import { approvalOf, caBundleProblem } from "@lenj/api";
import { FieldPath, formatFieldError, formatTime, invalid, semanticEqual } from "@lenj/apimachinery";
import { type JSONSchemaProps, validateStructuralInSteps } from "@lenj/apimachinery/schema";
import { finishSteps } from "@lenj/base";
import type { apiextensionsv1 } from "@lenj/proto/k8s";
import { aggregate } from "../admission/refusal.js";
import type { Definition } from "./declaration.js";

type Names = apiextensionsv1.CustomResourceDefinitionNames;
type Condition = apiextensionsv1.CustomResourceDefinitionCondition;
type Status = apiextensionsv1.CustomResourceDefinitionStatus;

export function conditionOf(definition: Definition, type: string): Condition | undefined {
  return definition.status?.conditions?.find((condition) => condition.type === type);
}

export function isTrue(definition: Definition, type: "NamesAccepted" | "Established" | "Terminating"): boolean {
  return conditionOf(definition, type)?.status === "True";
}

/** The transition time moves only with the condition's status. */
export function withCondition(status: Status, condition: Omit<Condition, "lastTransitionTime">, nowMs: number): Status {
  const conditions = status.conditions ?? [];
  const old = conditions.find(({ type }) => type === condition.type);
  const lastTransitionTime = old?.status === condition.status ? old.lastTransitionTime : formatTime(nowMs);
  const next = { ...condition, lastTransitionTime } as Condition;
  return {
    ...status,
    conditions: old === undefined ? [...conditions, next] : conditions.map((known) => (known === old ? next : known)),
  };
}

/** The status that `definition` should have next, among all of its group; undefined: it has it. */
export function planStatus(definition: Definition, group: readonly Definition[], nowMs: number): Status | undefined {
  const status = definition.status ?? ({} as Status);
  const approval = approvalOf(definition);
  if (approval !== undefined) {
    const conformant = approval.reason === "ApprovedAnnotation" ? "True" : "False";
    const next = withCondition(status, { type: "KubernetesAPIApprovalPolicyConformant", status: conformant, ...approval }, nowMs);
    if (!semanticEqual(next, status)) return next;
  }
  const structural = withStructuralCondition(definition, status, nowMs);
  if (structural !== status && !semanticEqual(structural, status)) return structural;
  if (!semanticEqual(definition.spec.names, status.acceptedNames)) {
    const { names, condition } = acceptNames(definition, group);
    let next = withCondition({ ...status, acceptedNames: names }, condition, nowMs);
    if (!isTrue(definition, "Established") && (condition.status === "True" || !conditionOf(definition, "Established")))
      next = withCondition(
        next,
        condition.status === "True"
          ? { type: "Established", status: "False", reason: "Installing", message: "the initial names have been accepted" }
          : { type: "Established", status: "False", reason: "NotAccepted", message: "not all names are accepted" },
        nowMs,
      );
    if (!semanticEqual(next, status)) return next;
  }
  // A resource is served once its names are accepted, so whoever reads this can use it at once.
  if (!isTrue(definition, "NamesAccepted") || isTrue(definition, "Established")) return undefined;
  const next = withCondition(
    status,
    caBundleProblem(definition) === undefined
      ? { type: "Established", status: "True", reason: "InitialNamesAccepted", message: "the initial names have been accepted" }
      : { type: "Established", status: "False", reason: "InvalidCABundle", message: "The conversion webhook CABundle is invalid" },
    nowMs,
  );
  return semanticEqual(next, status) ? undefined : next;
}

/** Only a CRD that was created as v1beta1 can have a schema that is not structural, and only while it preserves unknown fields. */
function withStructuralCondition(definition: Definition, status: Status, nowMs: number): Status {
  const type = "NonStructuralSchema";
  if (!definition.spec.preserveUnknownFields)
    return conditionOf(definition, type) ? { ...status, conditions: status.conditions?.filter((other) => other.type !== type) } : status;
  const errors = definition.spec.versions.flatMap(({ schema }, position) => {
    const path = FieldPath.of("spec", "versions").index(position).child("schema", "openAPIV3Schema");
    return schema?.openAPIV3Schema ? finishSteps(validateStructuralInSteps(schema.openAPIV3Schema as JSONSchemaProps, path)) : [];
  });
  const message = aggregate([invalid("spec.preserveUnknownFields", true, "must be false"), ...errors].map(formatFieldError));
  return withCondition(status, { type, status: "True", reason: "Violations", message }, nowMs);
}

function acceptNames(
  definition: Definition,
  group: readonly Definition[],
): { names: Names; condition: Omit<Condition, "lastTransitionTime"> } {
  const wanted = definition.spec.names;
  const accepted: Partial<Names> = definition.status?.acceptedNames ?? {};
  // Its own names count, so an update cannot make the singular a short name.
  const others = group.flatMap(({ status }) => status?.acceptedNames ?? []);
  const resources = new Set(others.flatMap(({ plural, singular, shortNames }) => [plural, singular, ...(shortNames ?? [])]));
  const kinds = new Set(others.flatMap(({ kind, listKind }) => [kind, listKind]));
  const names = { ...accepted } as Names;
  let problem: { reason: string; message: string } | undefined;
  const claim = (field: "plural" | "singular" | "kind" | "listKind", taken: ReadonlySet<string | undefined>, reason: string): void => {
    const name = wanted[field];
    if (name !== accepted[field] && taken.has(name)) problem = { reason, message: inUse(name) };
    else names[field] = name as string;
  };
  claim("plural", resources, "PluralConflict");
  claim("singular", resources, "SingularConflict");
  const clashes = (wanted.shortNames ?? []).filter((name) => !accepted.shortNames?.includes(name) && resources.has(name));
  if (clashes.length > 0) {
    const messages = clashes.map(inUse);
    problem = { reason: "ShortNamesConflict", message: messages.length === 1 ? (messages[0] as string) : `[${messages.join(", ")}]` };
  } else if (wanted.shortNames === undefined) delete names.shortNames;
  else names.shortNames = wanted.shortNames;
  claim("kind", kinds, "KindConflict");
  claim("listKind", kinds, "ListKindConflict");
  if (wanted.categories === undefined) delete names.categories;
  else names.categories = wanted.categories;
  const condition =
    problem === undefined
      ? { type: "NamesAccepted", status: "True", reason: "NoConflicts", message: "no conflicts found" }
      : { type: "NamesAccepted", status: "False", ...problem };
  return { names, condition };
}

function inUse(name: string | undefined): string {
  return `${JSON.stringify(name ?? "")} is already in use`;
}
