// What clients read of conflicts. Source: k8s.io/apimachinery pkg/util/managedfields/internal/conflict.go.
import { compareStrings } from "@lenj/base";
import { newApplyConflict, type StatusError } from "../errors/status-error.js";
import { pathsOf } from "./field-set.js";
import { identityOf, type Owner } from "./owners.js";
import type { Conflict } from "./ownership.js";

export function conflictStatus(conflicts: readonly Conflict[]): StatusError {
  const found = [...conflicts]
    .sort((a, b) => compareStrings(identityOf(a.owner), identityOf(b.owner)))
    .map(({ owner, fields }) => ({ who: nameOf(owner), paths: pathsOf(fields) }));
  const causes = found.flatMap(({ who, paths }) =>
    paths.map((field) => ({ reason: "FieldManagerConflict", message: `conflict with ${who}`, field })),
  );
  if (causes.length === 1) {
    const [{ message, field } = { message: "", field: "" }] = causes;
    return newApplyConflict(causes, `Apply failed with 1 conflict: ${message}: ${field}`);
  }
  const lines = found.flatMap(({ who, paths }) => [`conflicts with ${who}:`, ...paths.map((path) => `- ${path}`)]);
  return newApplyConflict(causes, `Apply failed with ${causes.length} conflicts: ${lines.join("\n")}`);
}

function nameOf({ manager, operation, apiVersion, subresource }: Owner): string {
  const name = JSON.stringify(manager) + (subresource === "" ? "" : ` with subresource ${JSON.stringify(subresource)}`);
  return operation === "Update" ? `${name} using ${apiVersion}` : name;
}
