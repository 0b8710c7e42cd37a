// The selectors of a request, as reviews of rights speak of them, and back. Authorisers may allow somebody what they select, and no more.
//
// S1. Selectors only narrow: what of one cannot be understood is left out, and the question becomes broader, never narrower.
// Source: k8s.io/apiserver plugin/pkg/authorizer/webhook, pkg/registry/authorization/util.
import {
  escapeFieldValue,
  newRequirement,
  parseFieldSelector,
  parseLabelSelector,
  type Requirement,
  type RequirementOperator,
  Selector,
  SelectorError,
} from "@lenj/apimachinery";
import { attempt } from "@lenj/base";
import type { authorizationv1 } from "@lenj/proto/k8s";
import type { AuthorizerAttributes, SelectorRequirement } from "../ports.js";

export type RequestSelectors = Pick<AuthorizerAttributes, "fieldSelector" | "labelSelector" | "requirements">;

const wordOf: Readonly<Partial<Record<RequirementOperator, string>>> = {
  in: "In",
  "=": "In",
  "==": "In",
  notin: "NotIn",
  "!=": "NotIn",
  exists: "Exists",
  "!": "DoesNotExist",
};
const operatorOf: Readonly<Record<string, RequirementOperator>> = { In: "in", NotIn: "notin", Exists: "exists", DoesNotExist: "!" };

export function fieldRequirements({ fieldSelector = "", requirements }: RequestSelectors): readonly SelectorRequirement[] {
  if (requirements?.fieldSelector !== undefined) return requirements.fieldSelector;
  const terms = readable(() => parseFieldSelector(fieldSelector)) ?? [];
  return terms.map(({ field, operator, value }) => ({ key: field, operator: operator === "=" ? "In" : "NotIn", values: [value] }));
}

export function labelRequirements({ labelSelector = "", requirements }: RequestSelectors): readonly SelectorRequirement[] {
  if (requirements?.labelSelector !== undefined) return requirements.labelSelector;
  return (readable(() => parseLabelSelector(labelSelector))?.requirements ?? []).flatMap(({ key, operator, values }) => {
    const word = wordOf[operator];
    return word === undefined ? [] : [{ key, operator: word, ...(values.length > 0 && { values }) }];
  });
}

/** What a review asks about in the text form of requests; `problems` say what of it was left out. */
export function reviewedSelectors(attributes: Pick<authorizationv1.ResourceAttributes, "fieldSelector" | "labelSelector">): {
  readonly selectors: RequestSelectors;
  readonly problems: readonly string[];
} {
  const { fieldSelector: fields, labelSelector: labels } = attributes;
  const problems: string[] = [];
  const kept: Record<string, readonly SelectorRequirement[]> = {};
  const read = (
    name: string,
    selector: authorizationv1.FieldSelectorAttributes | undefined,
    parts: { readonly ofText: (text: string) => string; readonly ofRequirement: (one: SelectorRequirement) => string },
  ): string | undefined => {
    const { rawSelector: text, requirements = [] } = selector ?? {};
    const given = text ? [() => parts.ofText(text)] : requirements.map((one) => () => parts.ofRequirement(one as SelectorRequirement));
    const all = given.map((read) => readable(read));
    const terms = all.filter((term) => term !== undefined);
    if (!text) kept[name] = requirements.filter((_, at) => all[at] !== undefined) as SelectorRequirement[];
    if (terms.length < given.length)
      problems.push(`spec.resourceAttributes.${name} ${terms.length > 0 ? "partially ignored" : "ignored"} due to parse error`);
    return terms.length === 0 ? undefined : terms.join(",");
  };
  const selectors = {
    fieldSelector: read("fieldSelector", fields, { ofText: checkedFields, ofRequirement: fieldTerm }),
    labelSelector: read("labelSelector", labels, { ofText: (text) => parseLabelSelector(text).toString(), ofRequirement: labelTerm }),
  };
  return { selectors: { ...selectors, requirements: kept }, problems };
}

function checkedFields(text: string): string {
  parseFieldSelector(text);
  return text;
}

function fieldTerm({ key, operator, values: [value, ...others] = [] }: SelectorRequirement): string {
  const sign = operator === "In" ? "=" : operator === "NotIn" ? "!=" : undefined;
  if (sign === undefined || value === undefined || others.length > 0)
    throw new SelectorError("OPERATOR", `Cannot select fields by ${operator} ${others.length + 1} values`);
  return `${key}${sign}${escapeFieldValue(value)}`;
}

function labelTerm({ key, operator, values = [] }: SelectorRequirement): string {
  const known = operatorOf[operator];
  if (known === undefined) throw new SelectorError("OPERATOR", `"${operator}" is not a valid label selector operator`);
  const requirement: Requirement = newRequirement(key, known, values);
  return Selector.of([requirement]).toString();
}

/** Undefined for a selector that cannot be read. */
function readable<T>(read: () => T): T | undefined {
  return attempt(read, (error) => error instanceof SelectorError);
}
