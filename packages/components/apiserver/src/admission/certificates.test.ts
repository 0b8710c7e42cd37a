import { createSigningRequest } from "@lenj/component-base/pki";
import type { Authorizer } from "../auth/ports.js";
import { testWrite, type WriteFacts } from "../testing/admission-write.js";
import { MemoryReader } from "../testing/memory-reader.js";
import { certificateApproval, certificateSigning, certificateSubjectRestriction, clusterTrustBundleAttest } from "./certificates.js";
import type { AdmissionPlugin } from "./ports.js";

const of = "certificates.k8s.io/certificatesigningrequests";
const object = { metadata: { name: "r" }, spec: { signerName: "example.com/web", request: "" }, status: {} };

/** Allows what the list names as `<verb> <signer>`. */
function allowing(...rights: string[]) {
  const authorizer: Authorizer = {
    authorize: ({ verb, resource, name }) => ({
      decision: resource === "signers" && rights.includes(`${verb} ${name}`) ? "allow" : "noOpinion",
      reason: "",
    }),
  };
  return { reader: new MemoryReader(), authorizer, enabled: [], disabled: [], tolerationSeconds: { notReady: 300, unreachable: 300 } };
}

async function validate(plugin: AdmissionPlugin, facts: WriteFacts): Promise<void> {
  const write = testWrite(facts);
  if (plugin.handles(write.operation)) await plugin.validate?.(write);
}

describe("certificate admission", () => {
  const approval: WriteFacts = { operation: "UPDATE", of: `${of}/approval`, object, old: object };
  const signature: WriteFacts = {
    operation: "UPDATE",
    of: `${of}/status`,
    object: { ...object, status: { certificate: "eA==" } },
    old: object,
  };

  it("lets approve and sign only who has the right for the signer, or for all of its domain", async () => {
    for (const signer of ["example.com/web", "example.com/*"]) {
      await expect(validate(certificateApproval(allowing(`approve ${signer}`)), approval)).resolves.toBeUndefined();
      await expect(validate(certificateSigning(allowing(`sign ${signer}`)), signature)).resolves.toBeUndefined();
    }
    await expect(validate(certificateApproval(allowing("approve example.com/other")), approval)).rejects.toThrow(
      'user not permitted to approve requests with signerName "example.com/web"',
    );
    await expect(validate(certificateSigning(allowing("approve example.com/web")), signature)).rejects.toThrow(
      "user not permitted to sign",
    );
  });

  it("asks nothing for a status write that leaves certificate and conditions alone", async () => {
    await expect(validate(certificateSigning(allowing()), { ...signature, object })).resolves.toBeUndefined();
  });

  it("refuses client certificates for system:masters", async () => {
    const asking = async (group: string): Promise<WriteFacts> => {
      const { request } = await createSigningRequest({ commonName: "jane", organizations: [group] });
      const spec = { signerName: "kubernetes.io/kube-apiserver-client", request: Buffer.from(request).toString("base64") };
      return { of, object: { ...object, spec } };
    };
    await expect(validate(certificateSubjectRestriction, await asking("dev"))).resolves.toBeUndefined();
    await expect(validate(certificateSubjectRestriction, await asking("system:masters"))).rejects.toThrow(
      "with system:masters group is not allowed",
    );
  });
});

it("lets only a user who may attest for a signer write its ClusterTrustBundle", async () => {
  const bundle = (signerName: string): WriteFacts => ({
    of: "certificates.k8s.io/clustertrustbundles",
    object: { spec: { signerName, trustBundle: "a" } },
  });
  await expect(validate(clusterTrustBundleAttest(allowing()), bundle("example.com/web"))).rejects.toThrow(
    "not permitted to attest for signerName",
  );
  const change = (metadata: object): Promise<void> => {
    const { object: old = {}, of } = bundle("example.com/web");
    return validate(clusterTrustBundleAttest(allowing()), { operation: "UPDATE", of, old, object: { ...old, metadata } });
  };
  await expect(change({ labels: { a: "b" } })).rejects.toThrow("not permitted");
  await expect(change({ finalizers: ["a/b"] })).resolves.toBeUndefined();
  await expect(validate(clusterTrustBundleAttest(allowing("attest example.com/*")), bundle("example.com/web"))).resolves.toBeUndefined();
  await expect(validate(clusterTrustBundleAttest(allowing()), bundle(""))).resolves.toBeUndefined();
});
