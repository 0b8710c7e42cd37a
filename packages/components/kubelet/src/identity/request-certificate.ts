// Requests a certificate with a CertificateSigningRequest and waits until it is issued or denied.
// Source: k8s.io/client-go util/certificate/csr.
import { type Clock, delay } from "@lenj/base";
import { type ApiClient, type KubeObject, resources } from "@lenj/client";
import type { KeyedCertificate, SigningRequest } from "@lenj/component-base/pki";
import type { certificatesv1 } from "@lenj/proto/k8s";

const pollMs = 250;
/** A request that no controller approves at once waits for a person, so it is polled less often. */
const patientPollMs = 5_000;
const quickPolls = 120;

export interface CertificateOptions {
  readonly signerName: string;
  readonly usages: readonly certificatesv1.KeyUsage[];
  readonly subject: Partial<SigningRequest>;
}

/** What makes a kubelet known to the api-server as its node. */
export const clientCertificateOf = (nodeName: string): CertificateOptions => ({
  signerName: "kubernetes.io/kube-apiserver-client-kubelet",
  usages: ["digital signature", "client auth"],
  subject: { commonName: `system:node:${nodeName}`, organizations: ["system:nodes"] },
});

/** The kubelet's serving certificate. No controller approves it by default; see the signer's documentation. */
export const servingCertificateOf = (nodeName: string, addresses: readonly string[]): CertificateOptions => ({
  signerName: "kubernetes.io/kubelet-serving",
  usages: ["digital signature", "server auth"],
  subject: { commonName: `system:node:${nodeName}`, organizations: ["system:nodes"], dnsNames: [nodeName], ipAddresses: addresses },
});

/** Resolves when the certificate was issued. Throws Error with the reason when the request was denied or failed. */
export async function requestCertificate(
  { client, clock }: { readonly client: ApiClient; readonly clock: Clock },
  { signerName, usages, subject }: CertificateOptions,
  signal: AbortSignal,
): Promise<KeyedCertificate> {
  const { createSigningRequest } = await import("@lenj/component-base/pki");
  const { request, key } = await createSigningRequest(subject);
  const csr: KubeObject & certificatesv1.CertificateSigningRequest = {
    apiVersion: "certificates.k8s.io/v1",
    kind: "CertificateSigningRequest",
    metadata: { generateName: "csr-" },
    spec: { request: Buffer.from(request).toString("base64"), signerName, usages: [...usages] },
  };
  const { metadata } = await client.create(resources.certificateSigningRequests, csr, { signal });
  const name = metadata?.name ?? "";
  for (let polls = 0; ; polls++) {
    const { status } = await client.get<typeof csr>(resources.certificateSigningRequests, { name }, { signal });
    if (status?.certificate) return { cert: Buffer.from(status.certificate, "base64").toString(), key };
    const refusal = status?.conditions?.find(({ type }) => type === "Denied" || type === "Failed");
    if (refusal !== undefined)
      throw new Error(
        `certificate signing request ${name} is ${refusal.type.toLowerCase()}, reason: ${refusal.reason}, message: ${refusal.message}`,
      );
    await delay(clock, polls < quickPolls ? pollMs : patientPollMs, signal);
  }
}
