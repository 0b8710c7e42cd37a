// Owners named twice are kept once, and the client hears of it. Source: k8s.io/apiserver pkg/endpoints/handlers/rest.go.
import { type KubernetesObject, semanticEqual } from "@lenj/apimachinery";
import type { Warnings } from "../core/warnings.js";

export function dropRepeatedOwners({ metadata }: KubernetesObject, warnings: Warnings, when: "as sent" | "after admission"): void {
  const owners = metadata?.ownerReferences;
  if (metadata === undefined || owners === undefined || owners === null || owners.length < 2) return;
  const kept = owners.filter((owner, position) => !owners.slice(0, position).some((earlier) => semanticEqual(earlier, owner)));
  if (kept.length === owners.length) return;
  const repeated = owners.filter((owner) => !kept.includes(owner)).map(({ uid }) => uid);
  metadata.ownerReferences = kept;
  const found = when === "as sent" ? "" : " after mutating admission happens";
  warnings.add(
    `.metadata.ownerReferences contains duplicate entries${found}; API server dedups owner references in 1.20+, and may reject such requests as early as 1.24; please fix your requests; duplicate UID(s) observed: ${repeated.join(", ")}`,
  );
}
