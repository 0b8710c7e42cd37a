import { ManualClock } from "@lenj/base/testing";
import type { KubeObject, ObjectReader } from "../ports.js";
import { bootstrapTokenAuthenticator } from "./bootstrap-tokens.js";

const clock = new ManualClock();
const good = {
  "token-id": "abcdef",
  "token-secret": "0123456789abcdef",
  "usage-bootstrap-authentication": "true",
  "auth-extra-groups": "system:bootstrappers:kubeadm:default-node-token",
};

function authenticate(bearerToken: string, change: Readonly<Record<string, string>> = {}, type = "bootstrap.kubernetes.io/token") {
  const data = Object.fromEntries(Object.entries({ ...good, ...change }).map(([key, text]) => [key, Buffer.from(text).toString("base64")]));
  const get = ((_: unknown, namespace: string, name: string): KubeObject | undefined =>
    namespace === "kube-system" && name === "bootstrap-token-abcdef"
      ? ({ metadata: { namespace, name }, type, data } as KubeObject)
      : undefined) as ObjectReader["get"];
  return bootstrapTokenAuthenticator({ get }, clock).authenticate({ bearerToken, headers: new Map() }, new AbortController().signal);
}

describe("a bootstrap token", () => {
  const token = "abcdef.0123456789abcdef";

  it("makes its bearer a bootstrapper of the groups that it names", () =>
    expect(authenticate(token, { expiration: new Date(clock.wallMs() + 1_000).toISOString() })).toEqual({
      outcome: "authenticated",
      user: {
        username: "system:bootstrap:abcdef",
        groups: ["system:bootstrappers", "system:bootstrappers:kubeadm:default-node-token", "system:authenticated"],
      },
    }));

  it.each<[string, string, Record<string, string>?, string?]>([
    ["with another secret", "abcdef.0123456789abcdee"],
    ["that nobody made", "abcdee.0123456789abcdef"],
    ["of another form", "abcdef.0123456789ABCDEF"],
    ["that has expired", token, { expiration: new Date(clock.wallMs()).toISOString() }],
    ["whose end cannot be read", token, { expiration: "tomorrow" }],
    ["that may only sign", token, { "usage-bootstrap-authentication": "false" }],
    ["with groups of others", token, { "auth-extra-groups": "system:masters" }],
    ["in a secret of another type", token, {}, "Opaque"],
  ])("%s lets nobody in", (_what, bearer, change = {}, type = undefined) =>
    expect(authenticate(bearer, change, type)).toEqual({ outcome: "none" }),
  );
});
