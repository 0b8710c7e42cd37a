import { ManualClock } from "@lenj/base/testing";
import type { AuthorizationResult, AuthorizerAttributes } from "../ports.js";
import { StartupAuthorizer } from "./startup.js";

function starting() {
  const clock = new ManualClock();
  const roles: { decision: AuthorizationResult["decision"] } = { decision: "noOpinion" };
  const authorizer = new StartupAuthorizer({ authorize: () => ({ ...roles, reason: "" }) }, clock);
  authorizer.onStarting();
  const decide = async (isResourceRequest = true) =>
    (await authorizer.authorize({ isResourceRequest } as AuthorizerAttributes, new AbortController().signal)).decision;
  return { clock, roles, authorizer, decide };
}

it("decides an early request on the roles that the start brings", async () => {
  const { roles, authorizer, decide } = starting();
  const early = decide();
  await new Promise(setImmediate);
  roles.decision = "allow";
  authorizer.onStarted();
  expect(await early).toBe("allow");
});

it("gives up on a start that does not end", async () => {
  const { clock, decide } = starting();
  const early = decide();
  await new Promise(setImmediate);
  await clock.advance(5_000);
  expect(await early).toBe("noOpinion");
});

it("delays no health check, no decided request and nothing after the start", async () => {
  const { roles, authorizer, decide } = starting();
  expect(await decide(false)).toBe("noOpinion");
  roles.decision = "deny";
  expect(await decide()).toBe("deny");
  roles.decision = "noOpinion";
  authorizer.onStarted();
  expect(await decide()).toBe("noOpinion");
});

it("leaves health checks to the roles once they are read", async () => {
  const { authorizer } = starting();
  const check = { isResourceRequest: false, path: "/readyz" } as AuthorizerAttributes;
  expect((await authorizer.authorize(check, new AbortController().signal)).decision).toBe("allow");
  authorizer.onStarted();
  expect((await authorizer.authorize(check, new AbortController().signal)).decision).toBe("noOpinion");
});
