import type { IncomingMessage } from "node:http";
import { ManualClock } from "@lenj/base/testing";
import type { ApiClient } from "@lenj/client";
import { Gate, type GateOptions } from "./caller.js";

const options: GateOptions = { nodeName: "n1", allowAnonymous: false, reviewTokens: true, alwaysAllow: false };

/** An api-server that knows one token and grants some subresources. */
function setUp(granted: readonly string[], changed: Partial<GateOptions> = {}) {
  const asked: string[] = [];
  const clock = new ManualClock();
  let isDown = false;
  const client = {
    create: (
      _: unknown,
      object: { kind: string; spec: { token?: string; user?: string; resourceAttributes?: { subresource: string } } },
    ) => {
      const { kind, spec } = object;
      asked.push(kind === "TokenReview" ? `token ${spec.token}` : `${spec.user} ${spec.resourceAttributes?.subresource}`);
      if (isDown) return Promise.reject(new Error("connection refused"));
      const status =
        kind === "TokenReview"
          ? {
              authenticated: spec.token === "good",
              user: { username: "system:serviceaccount:m:scraper", groups: ["system:authenticated"] },
            }
          : { allowed: granted.includes(spec.resourceAttributes?.subresource ?? "") };
      return Promise.resolve({ ...object, status });
    },
  } as unknown as ApiClient;
  const gate = new Gate({ ...options, ...changed }, { client, clock });
  const ask = (path: string, authorization?: string) =>
    gate.refusal({ method: "GET", headers: { authorization }, socket: { authorized: false } } as unknown as IncomingMessage, path);
  return { asked, clock, ask, setDown: (down: boolean) => (isDown = down) };
}

describe("the kubelet's gate", () => {
  it("lets a token in that the api-server knows and grants the narrow subresource", async () => {
    const { ask, asked } = setUp(["pods"]);
    expect(await ask("/pods", "Bearer good")).toBeUndefined();
    expect(asked).toEqual(["token good", "system:serviceaccount:m:scraper pods"]);
  });

  it("asks about the wide subresource where the narrow one is not granted, and names both in a refusal", async () => {
    expect(await setUp(["proxy"]).ask("/configz", "Bearer good")).toBeUndefined();
    expect(await setUp([]).ask("/configz", "Bearer good")).toEqual({
      code: 403,
      text: "Forbidden (user=system:serviceaccount:m:scraper, verb=get, resource=nodes, subresource(s)=[configz proxy])",
    });
  });

  it("knows nobody by a wrong token, by no token, or by any where tokens are not reviewed", async () => {
    const unauthorized = { code: 401, text: "Unauthorized" };
    expect(await setUp(["metrics"]).ask("/metrics", "Bearer bad")).toEqual(unauthorized);
    expect(await setUp(["metrics"]).ask("/metrics")).toEqual(unauthorized);
    expect(await setUp(["metrics"], { reviewTokens: false }).ask("/metrics", "Bearer good")).toEqual(unauthorized);
  });

  it("takes a request without credentials for system:anonymous where that is allowed, but never one with a wrong token", async () => {
    const { ask, asked } = setUp(["metrics"], { allowAnonymous: true });
    expect(await ask("/metrics")).toBeUndefined();
    expect(asked).toEqual(["system:anonymous metrics"]);
    expect(await ask("/metrics", "Bearer bad")).toMatchObject({ code: 401 });
  });

  it("remembers answers for minutes, refusals for half a minute, and failures to ask not at all", async () => {
    const { ask, asked, clock, setDown } = setUp(["metrics"]);
    setDown(true);
    expect(await ask("/metrics", "Bearer good")).toMatchObject({ code: 401 });
    setDown(false);
    expect(await ask("/metrics", "Bearer good")).toBeUndefined();
    expect(await ask("/logs/", "Bearer good")).toMatchObject({ code: 403 });
    asked.length = 0;
    expect(await ask("/metrics", "Bearer good")).toBeUndefined();
    expect(await ask("/logs/", "Bearer good")).toMatchObject({ code: 403 });
    expect(asked).toEqual([]);
    clock.advance(31_000);
    await ask("/metrics", "Bearer good");
    await ask("/logs/", "Bearer good");
    expect(asked).toEqual(["system:serviceaccount:m:scraper log"]);
  });
});
