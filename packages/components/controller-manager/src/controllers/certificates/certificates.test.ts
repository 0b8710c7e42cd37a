import type { SigningRequest } from "@lenj/component-base/pki";
import type { certificatesv1 } from "@lenj/proto/k8s";
import { approvalsFor, awaitsSignature, planApproval, planCleaning, planSignature, signingTerms } from "./plan.js";

type CSR = certificatesv1.CertificateSigningRequest;
const nowMs = Date.UTC(2026, 0, 2);
const hourMs = 3_600_000;
const ago = (hours: number): string => new Date(nowMs - hours * hourMs).toISOString();
const node: SigningRequest = {
  commonName: "system:node:n1",
  organizations: ["system:nodes"],
  dnsNames: [],
  ipAddresses: [],
  emailAddresses: [],
  uris: [],
};
const clientUsages: certificatesv1.KeyUsage[] = ["digital signature", "client auth"];

function csr(
  signer: string,
  spec: Partial<certificatesv1.CertificateSigningRequestSpec> = {},
  status: certificatesv1.CertificateSigningRequestStatus = {},
): CSR {
  return {
    metadata: { name: "r", creationTimestamp: ago(0) },
    spec: { request: "", signerName: `kubernetes.io/${signer}`, usages: clientUsages, ...spec },
    status,
  };
}
const decided = (type: string, hours = 0): certificatesv1.CertificateSigningRequestCondition => ({
  type,
  status: "True",
  lastUpdateTime: ago(hours),
});

describe("approvalsFor()", () => {
  const subresources = (object: CSR, request = node): string[] => approvalsFor(object, request).map(({ subresource }) => subresource);

  it("asks for the narrower right first when a kubelet renews its own certificate", () => {
    expect(subresources(csr("kube-apiserver-client-kubelet", { username: "system:node:n1" }))).toEqual(["selfnodeclient", "nodeclient"]);
    expect(subresources(csr("kube-apiserver-client-kubelet", { username: "system:bootstrap:x" }))).toEqual(["nodeclient"]);
  });

  it("leaves everything else to people", () => {
    expect(subresources(csr("kubelet-serving"))).toEqual([]);
    expect(subresources(csr("kube-apiserver-client-kubelet"), { ...node, organizations: ["system:masters"] })).toEqual([]);
    expect(subresources(csr("kube-apiserver-client-kubelet"), { ...node, dnsNames: ["n1"] })).toEqual([]);
    expect(subresources(csr("kube-apiserver-client-kubelet", { usages: ["client auth", "digital signature", "server auth"] }))).toEqual([]);
  });

  it("approves by the approval subresource", () => {
    expect(planApproval({ object: csr("kubelet-serving"), message: "because", nowMs }).actions).toMatchObject([
      {
        verb: "update",
        subresource: "approval",
        because: "because",
        object: { status: { conditions: [{ type: "Approved", reason: "AutoApproved" }] } },
      },
    ]);
  });
});

describe("signingTerms()", () => {
  const terms = (object: CSR, request = node) => signingTerms(object, request, { durationMs: 240 * hourMs, nowMs });
  const serving = { ...node, dnsNames: ["n1"] };

  it.each<[string, CSR, SigningRequest, string]>([
    [
      "no client authentication",
      csr("kube-apiserver-client", { usages: ["digital signature"] }),
      node,
      "missing required usage for client certificate: client auth",
    ],
    [
      "more than a client needs",
      csr("kube-apiserver-client", { usages: ["client auth", "server auth"] }),
      node,
      "invalid usage for client certificate: server auth",
    ],
    ["a node without names", csr("kubelet-serving"), node, "DNS or IP subjectAltName is required"],
    ["wrong usages of a node", csr("kubelet-serving"), serving, "usages did not match [digital signature key encipherment server auth]"],
    [
      "another common name",
      csr("kube-apiserver-client-kubelet"),
      { ...node, commonName: "jane" },
      "subject common name does not begin with system:node:",
    ],
  ])("refuses %s", (_what, object, request, problem) => expect(terms(object, request)).toEqual({ problem }));

  it.each<[number | undefined, number]>([
    [undefined, 240 - 5 / 60],
    [1_000 * 3_600, 240 - 5 / 60],
    [3_600, 1],
    [60, 10 / 60],
  ])("of a request for %s seconds end after %d hours", (expirationSeconds, hours) => {
    const object = csr("legacy-unknown", expirationSeconds === undefined ? {} : { expirationSeconds });
    expect(terms(object)).toMatchObject({ notBeforeMs: nowMs - hourMs / 12, notAfterMs: Math.round(nowMs + hours * hourMs) });
  });

  it("wait for approval, and are not looked for after a failure or for other signers", () => {
    const approved = { conditions: [decided("Approved")] };
    expect(awaitsSignature(csr("kubelet-serving", {}, approved))).toBe(true);
    expect(awaitsSignature(csr("kubelet-serving"))).toBe(false);
    expect(awaitsSignature(csr("other", {}, approved))).toBe(false);
    expect(awaitsSignature(csr("kubelet-serving", {}, { ...approved, certificate: "eA==" }))).toBe(false);
    const failed = planSignature({ object: csr("kubelet-serving", {}, approved), outcome: { problem: "no" }, nowMs }).status?.(
      undefined,
      [],
    );
    expect(awaitsSignature(csr("kubelet-serving", {}, failed as certificatesv1.CertificateSigningRequestStatus))).toBe(false);
  });
});

describe("planCleaning()", () => {
  const issued = { certificate: "eA==" };
  it.each<[string, CSR, number | undefined, boolean]>([
    ["a new one", csr("x"), undefined, false],
    ["one that nobody decided on", { ...csr("x"), metadata: { creationTimestamp: ago(25) } }, undefined, true],
    ["an issued one", csr("x", {}, { ...issued, conditions: [decided("Approved", 2)] }), undefined, true],
    ["a lately issued one", csr("x", {}, { ...issued, conditions: [decided("Approved", 0.5)] }), nowMs + hourMs, false],
    ["one whose certificate expired", csr("x", {}, { ...issued, conditions: [decided("Approved", 0.5)] }), nowMs - 1, true],
    ["an approved one that waits for its signer", csr("x", {}, { conditions: [decided("Approved", 2)] }), undefined, false],
    ["a denied one", csr("x", {}, { conditions: [decided("Denied", 2)] }), undefined, true],
    ["a failed one", csr("x", {}, { conditions: [decided("Approved", 2), decided("Failed", 2)] }), undefined, true],
  ])("looks at %s", (_what, object, expiresAtMs, isDeleted) => {
    expect((planCleaning({ object, expiresAtMs, nowMs }).actions ?? []).length > 0).toBe(isDeleted);
  });
});
