import { createHmac } from "node:crypto";
import { createAuthority, type SigningRequest } from "@lenj/component-base/pki";
import type { certificatesv1, corev1 } from "@lenj/proto/k8s";
import { approvalOfRemoteNode, isRemoteNodeRequest } from "./approval.js";
import { hashOfAuthority, readClusterInfo } from "./discovery.js";
import { clusterInfo } from "./join-objects.js";
import { formatLink, parseLink, type RemoteHosts, registerRemoteHost } from "./link.js";

const machines: RemoteHosts = { far: { ordinal: 2, id: 7, address: "192.0.2.2" } };

describe("registerRemoteHost()", () => {
  const remember = (name: string, address: string, ids = [9]) => registerRemoteHost(machines, { name, address }, () => ids.shift() ?? 0);

  it("gives a new node an address and an identifier that no other has", () => {
    expect(remember("new", "192.0.2.9", [0, 7, 9])).toEqual({ ...machines, new: { ordinal: 1, id: 9, address: "192.0.2.9" } });
  });

  it("keeps what a node has when its machine moves", () => {
    expect(remember("far", "192.0.2.2")).toBe(machines);
    expect(remember("far", "192.0.2.3")).toEqual({ far: { ordinal: 2, id: 7, address: "192.0.2.3" } });
  });

  it("takes nothing but an address from the node, which ends up in a command", () => {
    expect(remember("far", "192.0.2.2 dev eth0")).toBeUndefined();
  });
});

describe("a link", () => {
  it("leads from machine to machine", () => {
    expect(formatLink({ id: 10, port: 4789 }, { local: "192.0.2.1", remote: "192.0.2.2" })).toBe(
      "link add lenj-00000a mtu 1500 type vxlan id 10 local 192.0.2.1 remote 192.0.2.2 dstport 4789 nolearning\n",
    );
  });

  it("is refused when it does not lead to the lab's network", () => {
    const link = { id: 1, port: 4789, address: "10.200.2.1", apiserver: "10.200.0.21", podCIDR: "10.244.0.0/16" };
    expect(parseLink(JSON.stringify(link))).toEqual(link);
    expect(() => parseLink(JSON.stringify({ ...link, address: "192.0.2.7" }))).toThrow("an invalid link");
  });
});

describe("readClusterInfo()", () => {
  const token = { id: "abcdef", secret: "0123456789abcdef" };
  let ca: string;
  let info: corev1.ConfigMap;
  const read = (change: { version?: string; hashes?: string[]; secret?: string; id?: string } = {}): string =>
    readClusterInfo(
      info,
      { ...token, ...change },
      { version: change.version ?? "v1.36.2", hashes: change.hashes ?? [hashOfAuthority(ca)] },
    );

  beforeAll(async () => {
    ca = (await createAuthority({ commonName: "kubernetes", validDays: 1, nowMs: Date.UTC(2026, 0) })).cert;
    info = clusterInfo({ server: "https://192.0.2.1:6443", ca, version: "v1.36.0" }) as corev1.ConfigMap;
    // As the controller-manager signs it.
    const header = Buffer.from(JSON.stringify({ alg: "HS256", kid: token.id })).toString("base64url");
    const content = Buffer.from(info.data?.["kubeconfig"] ?? "").toString("base64url");
    const digest = createHmac("sha256", token.secret).update(`${header}.${content}`).digest("base64url");
    info.data = { ...info.data, "jws-kubeconfig-abcdef": `${header}..${digest}` };
  });

  it("gives the authority that the token vouches for", () => expect(read()).toBe(ca));

  it.each([
    ["a token that is gone", { id: "zzzzzz" }, "has no token zzzzzz"],
    ["a mistyped token", { secret: "0123456789abcdee" }, "the part of token abcdef after the dot is wrong"],
    ["another cluster", { hashes: ["sha256:00"] }, "not sha256:00: this is another cluster"],
    ["another version", { version: "v1.37.0" }, "the lab runs Kubernetes v1.36.0, but this host has v1.37.0"],
  ])("names %s", (_what, change, words) => expect(() => read(change)).toThrow(words));
});

describe("approvalOfRemoteNode()", () => {
  const none: SigningRequest = { commonName: "", organizations: [], dnsNames: [], ipAddresses: [], emailAddresses: [], uris: [] };
  const csr = (signerName: string, username = "system:node:far"): certificatesv1.CertificateSigningRequest => ({
    spec: { request: "", signerName, username, groups: ["system:nodes"] },
  });
  const serving = {
    ...none,
    commonName: "system:node:far",
    organizations: ["system:nodes"],
    dnsNames: ["far"],
    ipAddresses: ["10.200.2.2"],
  };
  const decide = (signer: string, request: SigningRequest) => approvalOfRemoteNode(csr(`kubernetes.io/${signer}`), request, machines);

  it("lets a node serve under its own name and address, and its proxy be one", () => {
    expect(decide("kubelet-serving", serving)).toMatch("own name");
    expect(decide("kube-apiserver-client", { ...none, commonName: "system:kube-proxy" })).toMatch("proxy");
  });

  it.each<[string, string, SigningRequest]>([
    ["another node's address", "kubelet-serving", { ...serving, ipAddresses: ["10.200.1.1"] }],
    ["another node's name", "kubelet-serving", { ...serving, commonName: "system:node:node-1" }],
    ["an administrator", "kube-apiserver-client", { ...none, commonName: "admin", organizations: ["system:masters"] }],
    ["more than a proxy", "kube-apiserver-client", { ...none, commonName: "system:kube-proxy", organizations: ["system:masters"] }],
  ])("leaves %s to people", (_what, signer, request) => expect(decide(signer, request)).toBeUndefined());

  it("is about nodes of other machines that nobody decided on", () => {
    expect(isRemoteNodeRequest(csr("x"), machines)).toBe(true);
    expect(isRemoteNodeRequest(csr("x", "system:node:node-1"), machines)).toBe(false);
    expect(isRemoteNodeRequest({ ...csr("x"), status: { conditions: [{ type: "Denied", status: "True" }] } }, machines)).toBe(false);
  });
});
