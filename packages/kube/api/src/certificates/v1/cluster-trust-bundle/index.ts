import { X509Certificate } from "node:crypto";
import {
  column,
  defineResource,
  defineTable,
  type FieldError,
  FieldPath,
  invalid,
  name,
  nameIsDNSSubdomain,
  validateImmutable,
} from "@lenj/apimachinery";
import { attempt } from "@lenj/base";
import type { certificatesv1 } from "@lenj/proto/k8s";
import { validateSignerName } from "../../../validation/signer-name.js";

type Bundle = certificatesv1.ClusterTrustBundle;
const signerPath = FieldPath.of("spec").child("signerName");

export const clusterTrustBundle = defineResource<Bundle>({
  gvk: { group: "certificates.k8s.io", version: "v1", kind: "ClusterTrustBundle" },
  plural: "clustertrustbundles",
  scope: "Cluster",
  storageVersionHash: "v5yhuVertL4=",
  allowUnconditionalUpdate: false,
  validateName: (text, isPrefix) => nameIsDNSSubdomain(text.slice(text.lastIndexOf(":") + 1), isPrefix),
  strategy: {
    validateCreate: (bundle) => [...validateSigner(bundle), ...validateAnchors(bundle)],
    validateUpdate: (bundle, old) => [
      ...validateImmutable(bundle.spec.signerName, old.spec.signerName, signerPath),
      ...validateAnchors(bundle),
    ],
  },
  selectableFields: [{ label: "spec.signerName", value: ({ spec }) => spec?.signerName ?? "" }],
  table: defineTable<Bundle>([name, [column("SignerName"), ({ spec }) => spec?.signerName || "<none>"]]),
});

/** The name of a signer's bundle begins with the signer's name, with colons for slashes. Other names have no colon. */
function validateSigner({ metadata, spec: { signerName = "" } }: Bundle): FieldError[] {
  const given = metadata?.name ?? "";
  const prefix = signerName === "" ? "" : `${signerName.replaceAll("/", ":")}:`;
  const rule = prefix === "" ? 'must not contain ":" without spec.signerName' : `must be ${prefix} followed by a DNS subdomain`;
  return [
    ...(given.slice(0, given.lastIndexOf(":") + 1) === prefix ? [] : [invalid("metadata.name", given, rule)]),
    ...(signerName === "" ? [] : validateSignerName(signerName, signerPath)),
  ];
}

function validateAnchors({ spec }: Bundle): FieldError[] {
  const blocks = spec.trustBundle.match(/-----BEGIN ([^\r\n]*?)-----[\s\S]*?-----END \1-----/g) ?? [];
  const anchors = blocks.map((block) => attempt(() => new X509Certificate(block)));
  const problems = anchors.flatMap((anchor, position) => {
    if (anchor === undefined) return `entry ${position} is not an X.509 certificate`;
    if (!anchor.ca) return `entry ${position} is not a CA certificate`;
    const first = anchors.findIndex((other) => other?.fingerprint256 === anchor.fingerprint256);
    return first < position ? `entry ${position} repeats entry ${first}` : [];
  });
  if (blocks.length === 0) problems.push("must contain at least one certificate");
  return problems.map((problem) => invalid("spec.trustBundle", "<value omitted>", problem));
}
