// The CA bundle of a conversion webhook. A new definition may have a placeholder, which an injector such as cert-manager replaces:
// it is not established until then. Source: k8s.io/apiserver pkg/util/webhook ValidateCABundle, client-go transport rootCertPool.
import { X509Certificate } from "node:crypto";
import { succeeds } from "@lenj/base";
import { decodeBase64, decodeLatin1 } from "@lenj/base/bytes";
import type { apiextensionsv1 } from "@lenj/proto/k8s";

/** Undefined if there is no bundle, or if it has at least one certificate. */
export function caBundleProblem({ spec }: apiextensionsv1.CustomResourceDefinition): string | undefined {
  const bundle = spec.conversion?.webhook?.clientConfig?.caBundle;
  if (!bundle) return undefined;
  const blocks = decodeLatin1(decodeBase64(bundle)).match(/^-----BEGIN ([^\r\n]*?)-----[\s\S]*?^-----END \1-----/gm) ?? [];
  const certificates = blocks.filter((block) => block.startsWith("-----BEGIN CERTIFICATE-----"));
  if (certificates.some((block) => succeeds(() => new X509Certificate(block)))) return undefined;
  const why =
    certificates.length > 0
      ? "failed to parse certificate: x509: malformed certificate"
      : blocks.length > 0
        ? "no valid certificate authority data seen"
        : "unable to parse bytes as PEM block";
  return `unable to load root certificates: ${why}`;
}
