import { X509Certificate } from "node:crypto";
import { ManualClock } from "@lenj/base/testing";
import { createAuthority, issueCertificate } from "@lenj/component-base/pki";
import type { AuthenticationResult, ClientCertificate } from "../ports.js";
import { Authorities } from "./authorities.js";
import { frontProxyAuthenticator } from "./front-proxy.js";

const signal = new AbortController().signal;
const headers = new Map<string, readonly string[]>([
  ["x-remote-user", ["ann"]],
  ["x-remote-group", ["dev", "ops"]],
  ["x-remote-extra-acme.com%2fproject", ["a", "b"]],
]);

describe("frontProxyAuthenticator()", () => {
  const clock = new ManualClock();
  const nowMs = clock.wallMs();
  let ask: (organization: "front" | "other", commonName: string) => Promise<AuthenticationResult>;

  beforeAll(async () => {
    const [front, other] = await Promise.all(["front", "other"].map((commonName) => createAuthority({ commonName, validDays: 1, nowMs })));
    const authenticator = frontProxyAuthenticator({
      authorities: () => new Authorities(front?.cert ?? ""),
      names: ["proxy"],
      usernameHeaders: ["X-Remote-User"],
      groupHeaders: ["X-Remote-Group"],
      uidHeaders: [],
      extraHeaderPrefixes: ["X-Remote-Extra-"],
      clock,
    });
    ask = async (by, commonName) => {
      const authority = (by === "front" ? front : other) as NonNullable<typeof front>;
      const { cert } = await issueCertificate(authority, { commonName, organizations: [], usages: ["client"], validDays: 1, nowMs });
      const clientCertificate: ClientCertificate = { verified: false, commonName, organizations: [], raw: new X509Certificate(cert).raw };
      return authenticator.authenticate({ clientCertificate, headers }, signal);
    };
  });

  it("takes the user from a proxy's headers", async () => {
    expect(await ask("front", "proxy")).toEqual({
      outcome: "authenticated",
      user: { username: "ann", groups: ["dev", "ops", "system:authenticated"], extra: { "acme.com/project": ["a", "b"] } },
    });
  });

  it("hears nobody else", async () => {
    expect(await ask("front", "somebody")).toEqual({ outcome: "none" });
    expect(await ask("other", "proxy")).toEqual({ outcome: "none" });
  });
});
