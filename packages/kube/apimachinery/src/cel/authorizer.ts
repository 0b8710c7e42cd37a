// authorizer.group("apps").resource("deployments").check("create").allowed(): questions that policies put to the api-server.

import { CelError, CelObject, type CelType, member, type Overload, parseType, type Value } from "@lenj/cel";
import { nameIsDNSLabel, nameIsDNSSubdomain } from "../validation/names.js";

export interface AuthorizerQuestion {
  readonly verb: string;
  /** Instead of the user of the request. */
  readonly serviceAccount?: { readonly namespace: string; readonly name: string };
  /** Set for questions about paths; the rest is for resources. */
  readonly path?: string;
  readonly group?: string;
  readonly resource?: string;
  readonly subresource?: string;
  readonly namespace?: string;
  readonly name?: string;
  readonly fieldSelector?: string;
  readonly labelSelector?: string;
}

export interface AuthorizerDecision {
  readonly isAllowed: boolean;
  readonly reason: string;
  readonly error?: string | undefined;
}

/** Evaluation does not wait: whoever must ask elsewhere throws an error of its own here, finds out, and evaluates again. */
export type Decide = (question: AuthorizerQuestion) => AuthorizerDecision;

export const authorizerTypes = { authorizer: parseType("Authorizer"), "authorizer.requestResource": parseType("ResourceCheck") };

export type AuthorizerVariables = Readonly<Record<keyof typeof authorizerTypes, CelObject>>;

/** `request`: what the request is addressed to. */
export function authorizerVariables(decide: Decide, request: Partial<AuthorizerQuestion>): AuthorizerVariables {
  return {
    authorizer: new Question(parseType("Authorizer"), decide, {}),
    "authorizer.requestResource": new Question(parseType("ResourceCheck"), decide, request),
  };
}

class Question extends CelObject {
  constructor(
    readonly type: CelType,
    readonly decide: Decide,
    readonly parts: Partial<AuthorizerQuestion>,
  ) {
    super();
  }
  equals(other: Value): boolean {
    return other instanceof Question && other.type === this.type && JSON.stringify(other.parts) === JSON.stringify(this.parts);
  }
}

class Decision extends CelObject {
  readonly type = parseType("Decision");
  constructor(readonly decision: AuthorizerDecision) {
    super();
  }
  equals(other: Value): boolean {
    return other instanceof Decision && other.decision === this.decision;
  }
}

const more = (type: string, question: Question, parts: Partial<AuthorizerQuestion>): Question =>
  new Question(parseType(type), question.decide, { ...question.parts, ...parts });

function serviceAccount(question: Question, namespace: string, name: string): Question {
  if (nameIsDNSSubdomain(name, false).length > 0) throw new CelError("Invalid service account name");
  if (nameIsDNSLabel(namespace, false).length > 0) throw new CelError("Invalid service account namespace");
  return more("Authorizer", question, { serviceAccount: { namespace, name } });
}

function nonEmpty(what: string, text: string): string {
  if (text.trim() === "") throw new CelError(`${what} must not be empty`);
  return text;
}

const check = (question: Question, verb: string): Decision => new Decision(question.decide({ ...question.parts, verb }));

const narrowing = [
  ["subresource", "resourcecheck_subresource"],
  ["namespace", "resourcecheck_namespace"],
  ["name", "resourcecheck_name"],
  ["fieldSelector", "authorizer_fieldselector"],
  ["labelSelector", "authorizer_labelselector"],
] as const;

export const authorizerFunctions: readonly Overload[] = [
  member("path", "authorizer_path", "Authorizer, string -> PathCheck", (question: Question, path: string) =>
    more("PathCheck", question, { path: nonEmpty("path", path) }),
  ),
  member("group", "authorizer_group", "Authorizer, string -> GroupCheck", (question: Question, group: string) =>
    more("GroupCheck", question, { group }),
  ),
  member("serviceAccount", "authorizer_serviceaccount", "Authorizer, string, string -> Authorizer", serviceAccount),
  member("resource", "groupcheck_resource", "GroupCheck, string -> ResourceCheck", (question: Question, resource: string) =>
    more("ResourceCheck", question, { resource: nonEmpty("resource", resource) }),
  ),
  ...narrowing.map(([name, id]) =>
    member(name, id, "ResourceCheck, string -> ResourceCheck", (question: Question, value: string) =>
      more("ResourceCheck", question, { [name]: value }),
    ),
  ),
  member("check", "pathcheck_check", "PathCheck, string -> Decision", check),
  member("check", "resourcecheck_check", "ResourceCheck, string -> Decision", check),
  member("allowed", "decision_allowed", "Decision -> bool", ({ decision }: Decision) => decision.isAllowed),
  member("reason", "decision_reason", "Decision -> string", ({ decision }: Decision) => decision.reason),
  member("errored", "decision_errored", "Decision -> bool", ({ decision }: Decision) => decision.error !== undefined),
  member("error", "decision_error", "Decision -> string", ({ decision }: Decision) => decision.error ?? ""),
];
