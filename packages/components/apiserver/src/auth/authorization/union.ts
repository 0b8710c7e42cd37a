// Several authorizers as one. Source: k8s.io/apiserver pkg/authorization/union.
import type { Authorizer, SubjectRules } from "../ports.js";
import { joinProblems } from "../problems.js";

/** Group system:masters may do everything. Source: PrivilegedGroups authorizer. */
export const privilegedGroupAuthorizer: Authorizer = {
  authorize({ user }) {
    return user.groups.includes("system:masters") ? { decision: "allow", reason: "" } : { decision: "noOpinion", reason: "" };
  },
};

export function unionOf(links: () => readonly Authorizer[]): Authorizer {
  return {
    authorize: async (attributes, signal) => {
      const reasons: string[] = [];
      const problems: string[] = [];
      for (const authorizer of links()) {
        const result = await authorizer.authorize(attributes, signal);
        if (result.decision !== "noOpinion") return result;
        if (result.reason !== "") reasons.push(result.reason);
        if (result.problem !== undefined) problems.push(result.problem);
      }
      return { decision: "noOpinion", reason: reasons.join("\n"), ...(problems.length > 0 && { problem: joinProblems(problems) }) };
    },
    rulesFor: (user, namespace) => joinRules(links().flatMap((authorizer) => authorizer.rulesFor?.(user, namespace) ?? [])),
  };
}

/** What any of the authorizers knows. Without one that knows rules the list is not complete. */
function joinRules(parts: readonly SubjectRules[]): SubjectRules {
  const problems = parts.flatMap(({ evaluationError }) => evaluationError ?? []);
  return {
    resourceRules: parts.flatMap(({ resourceRules }) => resourceRules),
    nonResourceRules: parts.flatMap(({ nonResourceRules }) => nonResourceRules),
    incomplete: parts.some(({ incomplete }) => incomplete),
    ...(problems.length === 0 ? {} : { evaluationError: joinProblems(problems) }),
  };
}

export const alwaysAllowAuthorizer: Authorizer = {
  authorize: () => ({ decision: "allow", reason: "" }),
  rulesFor: () => ({
    resourceRules: [{ verbs: ["*"], apiGroups: ["*"], resources: ["*"] }],
    nonResourceRules: [{ verbs: ["*"], nonResourceURLs: ["*"] }],
    incomplete: false,
  }),
};
