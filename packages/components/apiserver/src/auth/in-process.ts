// Authentication and authorization of an api-server inside a test: without files, and with tokens only if it is given a secret.
import type { Clock, Random } from "@lenj/base";
import { sharedKey } from "@lenj/component-base/jwt";
import { namespacesHook, priorityClassesHook } from "../bootstrap/system-objects.js";
import { privilegedGroupAuthorizer, unionOf } from "./authorization/union.js";
import { NodeAuthorizer } from "./node/authorizer.js";
import type { Authenticator, AuthModule, Authorizer, ObjectReader } from "./ports.js";
import { RBACAuthorizer } from "./rbac/authorizer.js";
import { createRolesHook, rolesHook } from "./rbac/bootstrap.js";
import { reviewHandlers } from "./reviews/handlers.js";
import { checkBoundToken } from "./service-accounts/bound-tokens.js";
import { tokenRequestHandler } from "./service-accounts/token-requests.js";

const authenticator: Authenticator = {
  authenticate: ({ clientCertificate: shown }) =>
    shown?.verified === true
      ? { outcome: "authenticated", user: { username: shown.commonName, groups: [...shown.organizations, "system:authenticated"] } }
      : { outcome: "none" },
};
const serviceAccounts = { check: async () => ({ outcome: "none" }) as const };
const allowed = { decision: "allow", reason: "" } as const;

export const alwaysAllowAuth: AuthModule = {
  authenticator,
  authorizer: { authorize: () => allowed },
  reviews: new Map([["authorization.k8s.io/subjectaccessreviews", ({ object }) => ({ ...object, status: { allowed: true } })]]),
  documents: [],
  hooks: [],
  close: async () => {},
};

export function createRBACAuth(reader: ObjectReader, clock: Clock): AuthModule {
  const rbac = new RBACAuthorizer(reader);
  const authorizer: Authorizer = {
    authorize: (attributes) => (attributes.user.groups.includes("system:masters") ? allowed : rbac.authorize(attributes)),
    rulesFor: (user, namespace) => rbac.rulesFor(user, namespace),
  };
  return {
    authenticator,
    authorizer,
    reviews: reviewHandlers({ authenticator, serviceAccounts, authorizer, audiences: [], clock }),
    documents: [],
    // Components are administrators here, and their roles would only slow the start.
    hooks: [priorityClassesHook, createRolesHook(({ name }) => !/^system:(controller:|kube-|node|certificates|:)/.test(name))],
    close: async () => rbac.close(),
  };
}

/** As `--authorization-mode=Node,RBAC`, with all bootstrap roles. */
export function createNodeAndRBACAuth(reader: ObjectReader, clock: Clock): AuthModule {
  const indexed = [new NodeAuthorizer(reader), new RBACAuthorizer(reader)];
  const authorizer = unionOf(() => [privilegedGroupAuthorizer, ...indexed]);
  return {
    authenticator,
    authorizer,
    reviews: reviewHandlers({ authenticator, serviceAccounts, authorizer, audiences: [], clock }),
    documents: [],
    hooks: [namespacesHook, priorityClassesHook, rolesHook],
    close: async () => {
      for (const one of indexed) one.close();
    },
  };
}

/** Adds service account tokens, signed with HS256: TokenRequest, TokenReview and bearer authentication. */
export function withTokens(
  auth: AuthModule,
  secret: string,
  ports: { readonly reader: ObjectReader; readonly clock: Clock; readonly random: Random },
): AuthModule {
  const { reader, clock } = ports;
  const key = sharedKey(secret);
  const keys = { signing: key, verifying: [key] };
  const issuer = "https://kubernetes.default.svc.cluster.local";
  const settings = { issuers: [issuer], audiences: [issuer] } as const;
  const check = checkBoundToken(key, reader, clock);
  const either: Authenticator = {
    authenticate: (credentials, signal) =>
      credentials.bearerToken === undefined
        ? auth.authenticator.authenticate(credentials, signal)
        : check(credentials.bearerToken, settings.audiences, signal),
  };
  const reviews = reviewHandlers({ ...auth, ...settings, authenticator: either, serviceAccounts: { check }, clock });
  return { ...auth, authenticator: either, reviews: reviews.set("/serviceaccounts/token", tokenRequestHandler(keys, settings, ports)) };
}
