// Stands in for the admission plugin CertificateSubjectRestriction, whose parser takes real time and does not run in a browser.
import { newForbidden } from "@lenj/apimachinery";
import type { APIServer } from "@lenj/apiserver/assembly";
import { decodeBase64, decodeUTF8 } from "@lenj/base/bytes";
import type { certificatesv1 } from "@lenj/proto/k8s";
import { readRequest } from "../pki/notary.js";

const signer = "kubernetes.io/kube-apiserver-client";

export function restrictSubjects({ handlerContext: { admission } }: APIServer): void {
  const validate = admission.validate.bind(admission);
  admission.validate = (write) => {
    const { resource, name, operation, object } = write;
    if (resource.resource !== "certificatesigningrequests" || operation !== "CREATE") return validate(write);
    const { spec } = object as certificatesv1.CertificateSigningRequest;
    if (spec?.signerName !== signer) return validate(write);
    const forbid = (reason: string): Promise<never> => Promise.reject(newForbidden(resource, name, reason));
    return readRequest(decodeUTF8(decodeBase64(spec.request))).then(
      ({ organizations }) =>
        organizations.includes("system:masters")
          ? forbid(`use of ${signer} signer with system:masters group is not allowed`)
          : validate(write),
      (error: Error) => forbid(`failed to parse CSR: ${error.message}`),
    );
  };
}
