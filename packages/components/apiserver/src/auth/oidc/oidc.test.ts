import { ManualClock } from "@lenj/base/testing";
import { exportJWK, generateKeyPair, type JSONWebKeySet, SignJWT } from "jose";
import type { AuthenticationResult } from "../ports.js";
import { oidcAuthenticator } from "./authenticator.js";
import { compileClaims } from "./claims.js";
import { issuerOfFlags, type JWTIssuer, parseAuthenticationConfiguration } from "./configuration.js";
import type { FetchClaim } from "./distributed-claim.js";
import type { FetchKeys } from "./verifier.js";

const signal = new AbortController().signal;
const url = "https://id.example.com";
type Key = Awaited<ReturnType<typeof generateKeyPair>>;

const keySet = async (keys: Readonly<Record<string, Key>>): Promise<JSONWebKeySet> => ({
  keys: await Promise.all(
    Object.entries(keys).map(async ([kid, { publicKey }]) => ({ ...(await exportJWK(publicKey)), kid, alg: "RS256" })),
  ),
});
const token = (key: Key, claims: object, about: { kid?: string; iss?: string; exp?: number } = {}): Promise<string> =>
  new SignJWT({ aud: "lenj", iss: about.iss ?? url, exp: about.exp ?? 4_000_000_000, ...claims })
    .setProtectedHeader({ alg: "RS256", kid: about.kid ?? "one" })
    .sign(key.privateKey);

let one: Key;
let two: Key;
beforeAll(async () => {
  [one, two] = await Promise.all([generateKeyPair("RS256"), generateKeyPair("RS256")]);
  // Keys of this kind are searched for, which may take a busy machine a while.
}, 60_000);

const flags = {
  oidcIssuerUrl: url,
  oidcClientId: "lenj",
  oidcUsernameClaim: "sub",
  oidcUsernamePrefix: "",
  oidcGroupsClaim: "roles",
  oidcGroupsPrefix: "id:",
  oidcRequiredClaim: ["tenant=a"],
  oidcSigningAlgs: ["RS256"],
};

function server(
  issuers: readonly (JWTIssuer | undefined)[],
  keys: FetchKeys = () => keySet({ one }),
  fetchClaim: FetchClaim = () => Promise.reject(new Error("nobody is asked for claims")),
): { ask: (token: string) => Promise<AuthenticationResult>; clock: ManualClock } {
  const clock = new ManualClock();
  const authenticator = oidcAuthenticator(issuers as JWTIssuer[], { fetchKeys: keys, fetchClaim, clock });
  return { clock, ask: async (bearerToken) => authenticator.authenticate({ bearerToken, headers: new Map() }, signal) };
}

it.each<[object, object, string]>([
  [{ audiences: ["a", "b"] }, {}, "audienceMatchPolicy must be MatchAny for multiple audiences"],
  [{ egressSelectorType: "etcd" }, {}, "either controlplane or cluster"],
  [{ url: "https://own" }, {}, "URL must not overlap with disallowed issuers"],
  [{}, { username: { expression: "claims.email" } }, "claims.email_verified must be used"],
  [{}, { extra: [{ key: "team", valueExpression: "claims.team" }] }, "must be a domain-prefixed path"],
  [{}, { extra: [{ key: "a.k8s.io/team", valueExpression: "claims.team" }] }, "reserved for Kubernetes use"],
])("refuses an issuer with %j and the mappings %j", (issuer, mappings, why) => {
  const jwt = [{ issuer: { url, audiences: ["a"], ...issuer }, claimMappings: { username: { claim: "sub", prefix: "" }, ...mappings } }];
  expect(() => parseAuthenticationConfiguration(JSON.stringify({ kind: "AuthenticationConfiguration", jwt }), ["https://own"])).toThrow(
    why,
  );
});

it("takes an empty user name from a claim, but not from an expression", () => {
  const userOf = (username: object): unknown =>
    compileClaims({ issuer: { url: "", audiences: [] }, claimMappings: { username } })({ sub: "" });
  expect(userOf({ claim: "sub" })).toMatchObject({ username: "" });
  expect(() => userOf({ expression: "claims.sub" })).toThrow("non-empty");
});

describe("identity tokens", () => {
  it("name their credential, and are bad with a claim of the wrong type", async () => {
    const { ask } = server([issuerOfFlags({ ...flags, oidcUsernameClaim: "email" }, undefined)]);
    const askWith = async (claims: object): Promise<AuthenticationResult> =>
      ask(await token(one, { email: "a@b.c", tenant: "a", ...claims }));
    expect(await askWith({ jti: "7" })).toMatchObject({ user: { extra: { "authentication.kubernetes.io/credential-id": ["JTI=7"] } } });
    expect(await askWith({ roles: [1] })).toMatchObject({ outcome: "invalid" });
    expect(await askWith({ email_verified: "false" })).toMatchObject({ outcome: "invalid" });
  });

  it("name users and groups as the flags say", async () => {
    const { ask } = server([issuerOfFlags(flags, undefined)]);
    expect(await ask(await token(one, { sub: "ann", roles: ["dev", "ops"], tenant: "a" }))).toEqual({
      outcome: "authenticated",
      user: { username: `${url}#ann`, groups: ["id:dev", "id:ops", "system:authenticated"] },
    });
  });

  it.each<[string, object, { iss?: string; exp?: number }, object]>([
    ["of other issuers are for others", {}, { iss: "https://other.example.com" }, { outcome: "none" }],
    [
      "that have expired are bad",
      { sub: "ann" },
      { exp: 1 },
      { outcome: "invalid", message: expect.stringContaining('"exp" claim timestamp check failed') },
    ],
    [
      "for other clients are bad",
      { sub: "ann", aud: "else" },
      {},
      { outcome: "invalid", message: expect.stringContaining('unexpected "aud" claim value') },
    ],
    [
      "without a required claim are bad",
      { sub: "ann" },
      {},
      { outcome: "invalid", message: "oidc: required claim tenant not present in ID token" },
    ],
  ])("%s", async (_rule, claims, about, expected) => {
    expect(await server([issuerOfFlags(flags, undefined)]).ask(await token(one, claims, about))).toMatchObject(expected);
  });

  it("signed by another key are bad, and new keys are found", async () => {
    let keys = { one } as Record<string, Key>;
    const { ask, clock } = server([issuerOfFlags({ ...flags, oidcRequiredClaim: [] }, undefined)], () => keySet(keys));
    expect((await ask(await token(two, { sub: "eve" }))).outcome).toBe("invalid");
    keys = { one, two };
    const renewed = await token(two, { sub: "ann" }, { kid: "two" });
    expect((await ask(renewed)).outcome).toBe("invalid");
    clock.advance(10_000);
    expect((await ask(renewed)).outcome).toBe("authenticated");
  });

  it("may leave groups to somebody else, whose issuer vouches for them", async () => {
    const other = "https://groups.example.com";
    const asked: unknown[] = [];
    let answer = await token(two, { roles: ["dev"] }, { iss: other });
    const { ask } = server(
      [issuerOfFlags({ ...flags, oidcRequiredClaim: [] }, undefined)],
      (issuer) => keySet(issuer.url === other ? { one: two } : { one }),
      (endpoint, { accessToken }) => {
        asked.push([endpoint, accessToken]);
        return Promise.resolve(answer);
      },
    );
    const claims = {
      sub: "ann",
      _claim_names: { roles: "src" },
      _claim_sources: { src: { endpoint: `${other}/of/ann`, access_token: "key" } },
    };
    expect(await ask(await token(one, claims))).toMatchObject({ user: { groups: ["id:dev", "system:authenticated"] } });
    expect(asked).toEqual([[`${other}/of/ann`, "key"]]);
    answer = await token(one, { roles: ["admin"] }, { iss: other });
    expect(await ask(await token(one, claims))).toMatchObject({
      outcome: "invalid",
      message: expect.stringContaining("oidc: could not expand distributed claims: signature verification failed"),
    });
    expect(await ask(await token(one, { ...claims, _claim_sources: {} }))).toMatchObject({
      message: expect.stringContaining("id token _claim_names contained a source src missing"),
    });
  });

  it("are mapped by expressions, for several issuers", async () => {
    const { issuers, anonymous } = parseAuthenticationConfiguration(`
apiVersion: apiserver.config.k8s.io/v1
kind: AuthenticationConfiguration
anonymous: { enabled: true, conditions: [{ path: /livez }] }
jwt:
  - issuer: { url: "https://first.example.com", audiences: [a] }
    claimMappings: { username: { claim: sub, prefix: "" } }
  - issuer: { url: "${url}", audiences: [x, lenj], audienceMatchPolicy: MatchAny }
    claimValidationRules: [{ expression: "claims.hd == 'example.com' && claims.?email_verified.orValue(true)", message: strangers }]
    claimMappings:
      username: { expression: "claims.email.split('@')[0]" }
      groups: { expression: "claims.roles.filter(role, role != 'admin')" }
      uid: { claim: sub }
      extra: [{ key: example.com/plan, valueExpression: "claims.plan" }]
    userValidationRules: [{ expression: "!user.username.startsWith('system:')", message: reserved }]
`);
    expect(anonymous).toEqual({ enabled: true, paths: ["/livez"] });
    const { ask } = server(issuers);
    const claims = { sub: "7", email: "ann@example.com", roles: ["admin", "dev"], plan: "free", hd: "example.com" };
    expect(await ask(await token(one, claims))).toEqual({
      outcome: "authenticated",
      user: { username: "ann", uid: "7", groups: ["dev", "system:authenticated"], extra: { "example.com/plan": ["free"] } },
    });
    expect(await ask(await token(one, { ...claims, email: "system:admin@x" }))).toMatchObject({
      outcome: "invalid",
      message: expect.stringContaining("reserved"),
    });
    expect(await ask(await token(one, { ...claims, hd: "else" }))).toMatchObject({
      outcome: "invalid",
      message: expect.stringContaining("strangers"),
    });
  });

  it.each([
    ["kind: Other", "kind must be AuthenticationConfiguration"],
    ["kind: AuthenticationConfiguration\njwt: [{ issuer: { url: 'http://x' } }]", "jwt[0].issuer.url: Invalid value"],
    [
      "kind: AuthenticationConfiguration\njwt: [{ issuer: { url: 'https://x', audiences: [a] }, claimMappings: { username: { claim: sub } } }]",
      "prefix is required when claim is set",
    ],
  ])("are not configured by %j", (text, message) => {
    expect(() => parseAuthenticationConfiguration(text)).toThrow(message);
  });
});

it("accepts a token up to a minute early, but not late", async () => {
  const { ask, clock } = server([issuerOfFlags(flags, undefined)]);
  const now = clock.wallMs() / 1_000;
  const outcomeOf = async (times: object): Promise<string> => (await ask(await token(one, { sub: "a", tenant: "a", ...times }))).outcome;
  expect(await Promise.all([{ nbf: now + 30 }, { nbf: now + 90 }, { exp: now - 1 }].map(outcomeOf))).toEqual([
    "authenticated",
    "invalid",
    "invalid",
  ]);
});

it.each([
  [{ discoveryURL: `${url}/` }, "must be different"],
  [{ discoveryURL: "http://id.example.com/x" }, "must be https"],
  [{ certificateAuthority: "YmFzZTY0" }, "does not contain any valid"],
  [{ audiences: ["a", "a"], audienceMatchPolicy: "MatchAny" }, 'audiences[1]: Duplicate value: "a"'],
])("refuses an issuer with %j", (more, message) => {
  const jwt = [{ issuer: { url, audiences: ["a"], ...more }, claimMappings: { username: { claim: "sub", prefix: "" } } }];
  expect(() => parseAuthenticationConfiguration(JSON.stringify({ kind: "AuthenticationConfiguration", jwt }))).toThrow(message);
});
