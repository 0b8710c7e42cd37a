// Who may approve and sign certificate requests, and what nobody may ask for: a right for each signer, besides the right to write.
// Source: plugin/pkg/admission/certificates, pkg/certauthorization.

import { decodeBase64, decodeUTF8 } from "@lenj/base/bytes";
import type { certificatesv1 } from "@lenj/proto/k8s";
import type { KubeObject } from "../auth/ports.js";
import { changesOnlyCollectorFields } from "./collector-only.js";
import type { AdmissionAttributes, AdmissionDependencies, AdmissionPlugin } from "./ports.js";
import { forbid } from "./refusal.js";

type CSR = KubeObject & certificatesv1.CertificateSigningRequest;

const GROUP = "certificates.k8s.io";
const CLIENT_SIGNER = "kubernetes.io/kube-apiserver-client";

function isAbout({ resource, subresource }: AdmissionAttributes, wanted: string): boolean {
  return resource.group === GROUP && resource.resource === "certificatesigningrequests" && subresource === wanted;
}

export function certificateApproval(dependencies: AdmissionDependencies): AdmissionPlugin {
  return {
    name: "CertificateApproval",
    handles: (operation) => operation === "UPDATE",
    validate: (write) => (isAbout(write, "approval") ? checkSigner(dependencies, write, "approve") : undefined),
  };
}

export function certificateSigning(dependencies: AdmissionDependencies): AdmissionPlugin {
  return {
    name: "CertificateSigning",
    handles: (operation) => operation === "UPDATE",
    validate: (write) => {
      if (!isAbout(write, "status")) return undefined;
      const [before, after] = [(write.oldObject as CSR).status, (write.object as CSR).status];
      const isSame =
        (before?.certificate ?? "") === (after?.certificate ?? "") &&
        JSON.stringify(before?.conditions ?? []) === JSON.stringify(after?.conditions ?? []);
      return isSame ? undefined : checkSigner(dependencies, write, "sign");
    },
  };
}

export function clusterTrustBundleAttest(dependencies: AdmissionDependencies): AdmissionPlugin {
  return {
    name: "ClusterTrustBundleAttest",
    handles: (operation) => operation === "CREATE" || operation === "UPDATE",
    validate: (write) => {
      if (write.resource.group !== GROUP || write.resource.resource !== "clustertrustbundles") return undefined;
      const { signerName } = (write.object as certificatesv1.ClusterTrustBundle).spec;
      return !signerName || changesOnlyCollectorFields(write) ? undefined : checkSigner(dependencies, write, "attest");
    },
  };
}

/** Members of system:masters may do anything, and no role can take it from them: such a certificate must come from elsewhere. */
export const certificateSubjectRestriction: AdmissionPlugin = {
  name: "CertificateSubjectRestriction",
  handles: (operation) => operation === "CREATE",
  validate: async (write) => {
    const { spec } = (write.object ?? {}) as CSR;
    if (!isAbout(write, "") || spec?.signerName !== CLIENT_SIGNER) return;
    const { parseSigningRequest } = await import("@lenj/component-base/pki");
    const request = await parseSigningRequest(decodeUTF8(decodeBase64(spec.request))).catch((error: Error) => {
      throw forbid(write, `failed to parse CSR: ${error.message}`);
    });
    if (request.organizations.includes("system:masters"))
      throw forbid(write, `use of ${CLIENT_SIGNER} signer with system:masters group is not allowed`);
  },
};

async function checkSigner(
  { authorizer }: AdmissionDependencies,
  write: AdmissionAttributes,
  verb: "approve" | "sign" | "attest",
): Promise<void> {
  const { signerName } = ((write.oldObject ?? write.object) as CSR).spec;
  const domain = signerName.split("/", 1)[0] ?? "";
  for (const name of [signerName, `${domain}/*`]) {
    const result = await authorizer?.authorize(
      {
        user: write.user,
        verb,
        isResourceRequest: true,
        apiGroup: GROUP,
        apiVersion: "*",
        resource: "signers",
        subresource: "",
        namespace: "",
        name,
        path: "",
      },
      write.signal,
    );
    if (result?.decision === "allow") return;
  }
  throw forbid(
    write,
    `user not permitted to ${verb} ${verb === "attest" ? "for" : "requests with"} signerName ${JSON.stringify(signerName)}`,
  );
}
