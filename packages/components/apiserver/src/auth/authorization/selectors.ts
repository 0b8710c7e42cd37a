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
import type { AuthorizerAttributes } from "../ports.js";

export interface SelectorRequirement {
  readonly key: string;
  readonly operator: string;
  readonly values?: readonly string[];
}

export type RequestSelectors = Pick<AuthorizerAttributes, "fieldSelector" | "labelSelector" | "terms">;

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

export function fieldRequirements({ fieldSelector = "", terms: given }: RequestSelectors): SelectorRequirement[] {
  const terms = (given?.fieldSelector ?? [fieldSelector]).flatMap((text) => readable(() => sortedTerms(text)) ?? []);
  return terms.map(({ field, operator, value }) => ({ key: field, operator: operator === "=" ? "In" : "NotIn", values: [value] }));
}

function sortedTerms(text: string): ReturnType<typeof parseFieldSelector> {
  const textOf = ({ field, operator, value }: ReturnType<typeof parseFieldSelector>[number]): string => field + operator + value;
  return [...parseFieldSelector(text)].sort((a, b) => (textOf(a) < textOf(b) ? -1 : 1));
}

export function labelRequirements({ labelSelector = "", terms }: RequestSelectors): SelectorRequirement[] {
  const all = (terms?.labelSelector ?? [labelSelector]).flatMap((text) => readable(() => parseLabelSelector(text))?.requirements ?? []);
  return all.flatMap(({ key, operator, values }) => {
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
  const read = (
    name: string,
    selector: authorizationv1.FieldSelectorAttributes | undefined,
    parts: { readonly ofText: (text: string) => string; readonly ofRequirement: (one: SelectorRequirement) => string },
  ): string[] => {
    const { rawSelector: text, requirements = [] } = selector ?? {};
    const given = text ? [() => parts.ofText(text)] : requirements.map((one) => () => parts.ofRequirement(one as SelectorRequirement));
    const terms = given.map((read) => readable(read)).filter((term) => term !== undefined);
    if (terms.length < given.length)
      problems.push(`spec.resourceAttributes.${name} ${terms.length > 0 ? "partially ignored" : "ignored"} due to parse error`);
    return terms;
  };
  const terms = {
    fieldSelector: read("fieldSelector", fields, { ofText: checkedFields, ofRequirement: fieldTerm }),
    labelSelector: read("labelSelector", labels, { ofText: (text) => parseLabelSelector(text).toString(), ofRequirement: labelTerm }),
  };
  const [fieldSelector, labelSelector] = [terms.fieldSelector.join() || undefined, terms.labelSelector.join() || undefined];
  return { selectors: { fieldSelector, labelSelector, terms }, problems };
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
