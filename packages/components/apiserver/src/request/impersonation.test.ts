import type { AuthorizerAttributes, UserInfo } from "../auth/ports.js";
import { forbidden } from "./forbidden.js";
import { type Impersonation, Impersonator } from "./impersonation.js";

const listPods = (user: UserInfo): AuthorizerAttributes => ({
  user,
  verb: "list",
  isResourceRequest: true,
  apiGroup: "",
  apiVersion: "v1",
  resource: "pods",
  subresource: "",
  namespace: "",
  name: "",
  path: "/api/v1/pods",
});
const named = (username: string): UserInfo => ({ username, uid: "", groups: [], extra: {} });
const agent: UserInfo = {
  username: "system:serviceaccount:logs:agent",
  groups: [],
  extra: { "authentication.kubernetes.io/node-name": ["n1"] },
};
const dev: UserInfo = { username: "dev", groups: [] };

/** `rights` are lines of verb, resource and name. */
async function attempt(
  requestor: UserInfo,
  wanted: UserInfo,
  rights: readonly string[],
  by = new Impersonator(true),
): Promise<Impersonation | string> {
  const demand = async (attributes: AuthorizerAttributes): Promise<void> => {
    const { verb, resource, name } = attributes;
    if (!rights.includes(`${verb} ${resource} ${name}`.trimEnd())) throw forbidden(attributes, "");
  };
  return by.impersonate(wanted, listPods(requestor), demand).catch((error: Error) => error.message);
}

describe("Impersonator", () => {
  it("takes the right to impersonate at all, as it always was", async () => {
    expect(await attempt(dev, named("bob"), ["impersonate users bob"])).toEqual({
      user: { username: "bob", uid: "", groups: ["system:authenticated"], extra: {} },
      constraint: "",
    });
  });

  it("takes a right to do just this in a user's name", async () => {
    const rights = ["impersonate-on:user-info:list pods", "impersonate:user-info users bob"];
    expect(await attempt(dev, named("bob"), rights)).toMatchObject({ constraint: "impersonate:user-info" });
    expect(await attempt(dev, named("bob"), rights.slice(1))).toBe(
      'pods is forbidden: User "dev" cannot impersonate-on:user-info:list resource "pods" in API group "" at the cluster scope',
    );
  });

  it("refuses in the words of the way that last allowed the user", async () => {
    const by = new Impersonator(true);
    await attempt(dev, named("bob"), ["impersonate users bob"], by);
    expect(await attempt(dev, named("eve"), [], by)).toContain('cannot impersonate resource "users"');
  });

  it("knows only the wide right without its gate", async () => {
    const rights = ["impersonate-on:user-info:list pods", "impersonate:user-info users bob"];
    expect(await attempt(dev, named("bob"), rights, new Impersonator(false))).toContain('cannot impersonate resource "users"');
  });

  it("lets an agent speak for its own node, and for no other", async () => {
    const rights = ["impersonate-on:associated-node:list pods", "impersonate:associated-node nodes *"];
    expect(await attempt(agent, named("system:node:n1"), rights)).toEqual({
      user: { username: "system:node:n1", uid: "", groups: ["system:nodes", "system:authenticated"], extra: {} },
      constraint: "impersonate:associated-node",
    });
    expect(await attempt(agent, named("system:node:n2"), rights)).toContain("cannot impersonate-on:arbitrary-node:list");
  });

  it("knows the groups of service accounts, and who is nobody", async () => {
    const account = named("system:serviceaccount:ns:builder");
    const rights = ["impersonate serviceaccounts builder", "impersonate users system:anonymous"];
    expect(await attempt(dev, account, rights)).toMatchObject({
      user: { groups: ["system:serviceaccounts", "system:serviceaccounts:ns", "system:authenticated"] },
    });
    expect(await attempt(dev, named("system:anonymous"), rights)).toMatchObject({ user: { groups: ["system:unauthenticated"] } });
  });

  it("gives away administrators only by the right to impersonate at all", async () => {
    const masters = { ...named("root"), groups: ["system:masters"] };
    const narrow = [
      "impersonate-on:user-info:list pods",
      "impersonate:user-info users root",
      "impersonate:user-info groups system:masters",
    ];
    expect(await attempt(dev, masters, narrow)).toContain("impersonating the system:masters group is not allowed");
    expect(await attempt(dev, masters, ["impersonate users root", "impersonate groups system:masters"])).toMatchObject({ constraint: "" });
  });
});
