// The name of a certificate signer. Source: kubernetes pkg/apis/core/validation (ValidateSignerName).
import { type FieldError, type FieldPath, invalid, isDNS1123Label, isDNS1123Subdomain, required, tooLong } from "@lenj/apimachinery";

const nameLengthMax = 571;

export function validateSignerName(name: string, path: FieldPath): FieldError[] {
  if (name === "") return [required(path)];
  const [domain = "", signer, ...more] = name.split("/");
  if (signer === undefined || more.length > 0)
    return [invalid(path, name, "must be a fully qualified domain and path of the form 'example.com/signer-name'")];
  const labels = domain.split(".");
  return [
    ...(domain.length > 253 ? [tooLong(path, 253)] : []),
    ...firstBadLabel(labels, domain, path, isDNS1123Label),
    ...(labels.length < 2 ? [invalid(path, domain, "should be a domain with at least two segments separated by dots")] : []),
    ...firstBadLabel(signer.split("."), signer, path, isDNS1123Subdomain),
    ...(name.length > nameLengthMax ? [tooLong(path, nameLengthMax)] : []),
  ];
}

/** The name of a signer's bundle begins with the signer's name, with colons for slashes. Other names have no colon. */
export function trustBundleNameProblems(name: string, signer: string): string[] {
  if (signer === "")
    return name.includes(":") ? ['ClusterTrustBundle without signer name must not have ":" in its name'] : isDNS1123Subdomain(name);
  const prefix = `${signer.replaceAll("/", ":")}:`;
  return name.startsWith(prefix)
    ? isDNS1123Subdomain(name.slice(prefix.length))
    : [`ClusterTrustBundle for signerName ${signer} must be named with prefix ${prefix}`];
}

function firstBadLabel(labels: readonly string[], whole: string, path: FieldPath, rule: (label: string) => string[]): FieldError[] {
  const bad = labels.find((label) => rule(label).length > 0);
  return bad === undefined ? [] : rule(bad).map((message) => invalid(path, whole, `validating label ${JSON.stringify(bad)}: ${message}`));
}
