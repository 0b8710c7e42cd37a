// Questions about identity and rights, answered and not stored: the reviews of authentication.k8s.io and authorization.k8s.io.

import { formatTime, newBadRequest } from "@lenj/apimachinery";
import type { Clock } from "@lenj/base";
import type { authenticationv1, authorizationv1 } from "@lenj/proto/k8s";
import { reviewedSelectors } from "../authorization/selectors.js";
import type { Authenticator, Authorizer, AuthorizerAttributes, KubeObject, ReviewHandler, ReviewRequest, UserInfo } from "../ports.js";
import { joinProblems } from "../problems.js";
import type { ServiceAccountAuthenticator } from "../service-accounts/authenticator.js";
import { checkAccessReview } from "./validation.js";

export interface ReviewParts {
  readonly authenticator: Authenticator;
  readonly serviceAccounts: Pick<ServiceAccountAuthenticator, "check">;
  readonly authorizer: Authorizer;
  readonly audiences: readonly string[];
  readonly clock: Clock;
}

export function reviewHandlers(parts: ReviewParts): Map<string, ReviewHandler> {
  return new Map<string, ReviewHandler>([
    ["authentication.k8s.io/tokenreviews", (request) => reviewToken(parts, request)],
    [
      "authentication.k8s.io/selfsubjectreviews",
      ({ object, user }) =>
        ({
          ...object,
          metadata: { creationTimestamp: formatTime(parts.clock.wallMs()) },
          status: { userInfo: wireUser(user) },
        }) as KubeObject,
    ],
    ["authorization.k8s.io/subjectaccessreviews", (request) => reviewAccess(parts, request, "SubjectAccessReview")],
    ["authorization.k8s.io/localsubjectaccessreviews", (request) => reviewAccess(parts, request, "LocalSubjectAccessReview")],
    ["authorization.k8s.io/selfsubjectaccessreviews", (request) => reviewAccess(parts, request, "SelfSubjectAccessReview")],
    ["authorization.k8s.io/selfsubjectrulesreviews", (request) => reviewRules(parts, request)],
  ]);
}

async function reviewToken(
  { authenticator, serviceAccounts, audiences }: ReviewParts,
  { object, signal }: ReviewRequest,
): Promise<KubeObject> {
  const { spec } = object as KubeObject & authenticationv1.TokenReview;
  const bearerToken = spec?.token ?? "";
  if (bearerToken === "") throw newBadRequest("token is required for TokenReview in authentication");
  const wanted = (spec?.audiences ?? []).length > 0 ? (spec?.audiences ?? []) : audiences;
  const account = await serviceAccounts.check(bearerToken, wanted, signal);
  const result =
    account.outcome === "none" ? await authenticator.authenticate({ bearerToken, audiences: wanted, headers: new Map() }, signal) : account;
  // A token that names no audience is meant for this API, and for nobody else who asks.
  const shared = result.outcome === "authenticated" ? wanted.filter((audience) => (result.audiences ?? audiences).includes(audience)) : [];
  const status =
    result.outcome === "authenticated" && shared.length > 0
      ? { authenticated: true, user: wireUser(result.user), audiences: shared }
      : { user: {}, error: joinProblems(["invalid bearer token", ...(result.outcome === "invalid" ? [result.message] : [])]) };
  return { ...object, status } as KubeObject;
}

async function reviewAccess({ authorizer }: ReviewParts, request: ReviewRequest, kind: string): Promise<KubeObject> {
  checkAccessReview(kind, request);
  const user = kind === "SelfSubjectAccessReview" ? request.user : otherUser(request.object);
  const { spec } = request.object as KubeObject & authorizationv1.SelfSubjectAccessReview;
  const { resourceAttributes: resource } = spec ?? {};
  const { selectors, problems } = reviewedSelectors(resource ?? {});
  const { decision, reason, problem } = await authorizer.authorize({ ...attributesOf(spec ?? {}, user), ...selectors }, request.signal);
  const evaluationError = [...(problem === undefined ? [] : [problem]), ...problems].join("; ");
  const status = {
    allowed: decision === "allow",
    ...(decision === "deny" && { denied: true }),
    ...(reason !== "" && { reason }),
    ...(evaluationError !== "" && { evaluationError }),
  };
  return { ...request.object, status } as KubeObject;
}

function reviewRules({ authorizer }: ReviewParts, { object, user }: ReviewRequest): KubeObject {
  const { spec } = object as KubeObject & authorizationv1.SelfSubjectRulesReview;
  if (!spec?.namespace) throw newBadRequest("no namespace on request");
  const rules = authorizer.rulesFor?.(user, spec.namespace) ?? { resourceRules: [], nonResourceRules: [], incomplete: true };
  return { apiVersion: object.apiVersion, kind: object.kind, metadata: {}, spec: {}, status: rules } as unknown as KubeObject;
}

function attributesOf(spec: authorizationv1.SelfSubjectAccessReviewSpec, user: UserInfo): AuthorizerAttributes {
  const { resourceAttributes: resource, nonResourceAttributes: path } = spec;
  return {
    user,
    verb: resource?.verb ?? path?.verb ?? "",
    isResourceRequest: resource !== undefined,
    apiGroup: resource?.group ?? "",
    apiVersion: resource?.version || "*",
    resource: resource?.resource ?? "",
    subresource: resource?.subresource ?? "",
    namespace: resource?.namespace ?? "",
    name: resource?.name ?? "",
    path: path?.path ?? "",
  };
}

function otherUser(object: KubeObject): UserInfo {
  const { spec } = object as KubeObject & authorizationv1.SubjectAccessReview;
  return {
    username: spec?.user ?? "",
    groups: spec?.groups ?? [],
    ...(spec?.uid === undefined ? {} : { uid: spec.uid }),
    ...(spec?.extra === undefined ? {} : { extra: spec.extra as Readonly<Record<string, readonly string[]>> }),
  };
}

function wireUser(user: UserInfo): authenticationv1.UserInfo {
  return {
    username: user.username,
    groups: [...user.groups],
    ...(user.uid === undefined || user.uid === "" ? {} : { uid: user.uid }),
    ...(user.extra === undefined || Object.keys(user.extra).length === 0 ? {} : { extra: user.extra as never }),
  };
}
