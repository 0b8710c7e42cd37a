// The CA bundle of a conversion webhook. A new definition may have a placeholder, which an injector such as cert-manager replaces:
// it is not established until then. Source: k8s.io/apiserver pkg/util/webhook ValidateCABundle, client-go transport rootCertPool.
import { attempt } from "@lenj/base";
import { decodeBase64, decodeLatin1 } from "@lenj/base/bytes";
import type { apiextensionsv1 } from "@lenj/proto/k8s";

/** Undefined if there is no bundle, or if it has at least one certificate. */
export function caBundleProblem({ spec }: apiextensionsv1.CustomResourceDefinition): string | undefined {
  const bundle = spec.conversion?.webhook?.clientConfig?.caBundle;
  if (!bundle) return undefined;
  const blocks = decodeLatin1(decodeBase64(bundle)).match(/^-----BEGIN ([^\r\n]*?)-----[\s\S]*?^-----END \1-----/gm) ?? [];
  const certificates = blocks.filter((block) => block.startsWith("-----BEGIN CERTIFICATE-----"));
  if (certificates.some(isCertificate)) return undefined;
  const why =
    certificates.length > 0
      ? "failed to parse certificate: x509: malformed certificate"
      : blocks.length > 0
        ? "no valid certificate authority data seen"
        : "unable to parse bytes as PEM block";
  return `unable to load root certificates: ${why}`;
}

const sequence = 0x30;
const bitString = 0x03;

/** Only the outer structure of RFC 5280, section 4.1, because this also runs in a browser, which has no X.509 parser. */
function isCertificate(block: string): boolean {
  const der = attempt(() => decodeBase64(block.replace(/-----[^-]+-----|\s/g, "")));
  const whole = der && readElement(der, 0, sequence);
  if (der === undefined || whole?.end !== der.length) return false;
  let at: number | undefined = whole.start;
  for (const tag of [sequence, sequence, bitString]) at = at === undefined ? undefined : readElement(der, at, tag)?.end;
  return at === der.length;
}

/** Where the content of the DER element at `at` lies; undefined if the element has another tag. */
function readElement(der: Uint8Array, at: number, tag: number): { readonly start: number; readonly end: number } | undefined {
  const first = der[at + 1];
  if (der[at] !== tag || first === undefined) return undefined;
  const start = at + 2 + (first < 0x80 ? 0 : first - 0x80);
  return { start, end: start + (first < 0x80 ? first : der.subarray(at + 2, start).reduce((length, byte) => length * 256 + byte, 0)) };
}
