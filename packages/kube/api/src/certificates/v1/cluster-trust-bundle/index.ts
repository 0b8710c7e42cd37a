import { X509Certificate } from "node:crypto";
import {
  column,
  defineResource,
  defineTable,
  type FieldError,
  FieldPath,
  invalid,
  name,
  tooLong,
  validateImmutable,
} from "@lenj/apimachinery";
import { attempt } from "@lenj/base";
import { utf8Length } from "@lenj/base/bytes";
import type { certificatesv1 } from "@lenj/proto/k8s";
import { checkRule } from "../../../validation/checks.js";
import { trustBundleNameProblems, validateSignerName } from "../../../validation/signer-name.js";

type Bundle = certificatesv1.ClusterTrustBundle;
const signerPath = FieldPath.of("spec").child("signerName");

export const clusterTrustBundle = defineResource<Bundle>({
  gvk: { group: "certificates.k8s.io", version: "v1", kind: "ClusterTrustBundle" },
  plural: "clustertrustbundles",
  scope: "Cluster",
  storageVersionHash: "v5yhuVertL4=",
  allowUnconditionalUpdate: false,
  validateName: () => [],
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

function validateSigner({ metadata, spec: { signerName = "" } }: Bundle): FieldError[] {
  return [
    ...checkRule(metadata?.name ?? "", FieldPath.of("metadata", "name"), (given) => trustBundleNameProblems(given, signerName)),
    ...(signerName === "" ? [] : validateSignerName(signerName, signerPath)),
  ];
}

const bundleBytesMax = 1024 * 1024;

function validateAnchors({ spec: { trustBundle } }: Bundle): FieldError[] {
  if (utf8Length(trustBundle) > bundleBytesMax) return [tooLong("spec.trustBundle", bundleBytesMax)];
  const positions = new Map<string, number[]>();
  const blocks = [...trustBundle.matchAll(/-----BEGIN ([^\r\n]*?)-----([\s\S]*?)-----END \1-----/g)];
  const problems = blocks.flatMap(([block, label, body], position) => {
    if (label !== "CERTIFICATE") return `entry ${position} has bad block type: ${label}`;
    if (body?.includes(":")) return `entry ${position} has PEM block headers`;
    const anchor = attempt(() => new X509Certificate(block));
    if (anchor === undefined) return `entry ${position} does not parse as X.509`;
    positions.set(anchor.fingerprint256, [...(positions.get(anchor.fingerprint256) ?? []), position]);
    return anchor.ca ? [] : `entry ${position} does not have the CA bit set`;
  });
  if (problems.length === 0)
    for (const same of positions.values()) if (same.length > 1) problems.push(`duplicate trust anchor (indices [${same.join(" ")}])`);
  if (blocks.length === 0) problems.push("at least one trust anchor must be provided");
  return problems.map((problem) => invalid("spec.trustBundle", "<value omitted>", problem));
}
