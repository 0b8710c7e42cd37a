import { ManualClock } from "@lenj/base/testing";
import { authenticatedGroups } from "../authentication/groups.js";
import { alwaysAllowAuthorizer, unionOf } from "../authorization/union.js";
import type { AuthenticationResult, KubeObject } from "../ports.js";
import { tokenWebhook } from "../webhooks/webhooks.js";
import { reviewHandlers } from "./handlers.js";

/** With a token webhook that knows the token "good", for any audience that it is asked about. */
async function review(resource: string, spec: object, account: AuthenticationResult = { outcome: "none" }): Promise<unknown> {
  const clock = new ManualClock();
  const call = async (
    _target: unknown,
    { spec: { token, audiences } }: { spec: { token: string; audiences: string[] } },
  ): Promise<object> => ({ status: { authenticated: token === "good", user: { username: "ann" }, audiences } });
  const audiences = ["api"];
  const authenticator = tokenWebhook({ caller: { call }, clock } as never, { ttlMs: 0, audiences });
  const handlers = reviewHandlers({
    authenticator,
    serviceAccounts: { check: async () => account },
    authorizer: unionOf(() => [alwaysAllowAuthorizer]),
    audiences,
    clock,
  });
  const request = { user: { username: "bob", groups: [] }, namespace: "", name: "", dryRun: false, signal: new AbortController().signal };
  const response = await handlers.get(resource)?.({ ...request, object: { spec } as KubeObject });
  return (response as { status: unknown }).status;
}

const tokens = "authentication.k8s.io/tokenreviews";

it("asks a token webhook about the audiences of a TokenReview", async () => {
  expect(await review(tokens, { token: "good", audiences: ["vault"] })).toMatchObject({ authenticated: true, audiences: ["vault"] });
});

it("says why a token is not valid", async () => {
  expect(await review(tokens, { token: "bad" })).toEqual({ user: {}, error: "invalid bearer token" });
  expect(await review(tokens, { token: "bad" }, { outcome: "invalid", message: "expired" })).toHaveProperty(
    "error",
    "[invalid bearer token, expired]",
  );
});

it("lists every permission under AlwaysAllow", async () => {
  expect(await review("authorization.k8s.io/selfsubjectrulesreviews", { namespace: "ns" })).toMatchObject({
    incomplete: false,
    resourceRules: [{ verbs: ["*"] }],
  });
});

it.each([
  ["ann", "system:authenticated"],
  ["ann", "system:unauthenticated"],
  ["system:anonymous", "a"],
])("adds no group to %s of %s", (name, group) => {
  expect(authenticatedGroups(name, [group])).toEqual([group]);
});
