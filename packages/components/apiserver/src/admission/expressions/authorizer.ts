// The variable `authorizer`: what expressions may ask about rights.
import { type AuthorizerDecision, type AuthorizerQuestion, type AuthorizerVariables, authorizerVariables } from "@lenj/apimachinery/cel";
import type { AuthorizationResult, Authorizer, UserInfo } from "../../auth/ports.js";
import { accountGroups, formatAccountUser } from "../../auth/service-accounts/names.js";
import type { AdmissionAttributes } from "../ports.js";

/** Thrown out of an evaluation whose question is not answered yet. */
class Unanswered extends Error {
  constructor(readonly answered: Promise<void>) {
    super("the authorizer has not responded yet");
  }
}

/** Runs `evaluate` until all that it asks has an answer. */
export async function withAuthorizer<T>(
  authorizer: Authorizer | undefined,
  { user, signal, resource: { group, resource }, subresource, namespace, name }: AdmissionAttributes,
  evaluate: (variables: AuthorizerVariables) => T,
): Promise<T> {
  const answers = new Map<string, AuthorizerDecision>();
  const decide = (question: AuthorizerQuestion): AuthorizerDecision => {
    const key = JSON.stringify(question);
    const known = answers.get(key);
    if (known !== undefined) return known;
    const answer = authorizer?.authorize(attributesOf(question, user), signal) ?? { decision: "noOpinion", reason: "" };
    const note = (result: AuthorizationResult): AuthorizerDecision => {
      const decision = { isAllowed: result.decision === "allow", reason: result.reason, error: result.problem };
      answers.set(key, decision);
      return decision;
    };
    if (answer instanceof Promise) throw new Unanswered(answer.then((result) => void note(result)));
    return note(answer);
  };
  const variables = authorizerVariables(decide, { group, resource, subresource, namespace, name });
  for (;;) {
    try {
      return evaluate(variables);
    } catch (error) {
      if (!(error instanceof Unanswered)) throw error;
      await error.answered;
    }
  }
}

function attributesOf(question: AuthorizerQuestion, user: UserInfo): Parameters<Authorizer["authorize"]>[0] {
  const { serviceAccount, path = "", fieldSelector, labelSelector } = question;
  return {
    user:
      serviceAccount === undefined
        ? user
        : { username: formatAccountUser(serviceAccount), groups: [...accountGroups(serviceAccount.namespace), "system:authenticated"] },
    verb: question.verb,
    isResourceRequest: question.path === undefined,
    apiGroup: question.group ?? "",
    apiVersion: "*",
    resource: question.resource ?? "",
    subresource: question.subresource ?? "",
    namespace: question.namespace ?? "",
    name: question.name ?? "",
    path,
    fieldSelector,
    labelSelector,
  };
}
