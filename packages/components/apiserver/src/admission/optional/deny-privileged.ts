// --allow-privileged=false. Upstream checks it in the validation of pods and their templates.
import { FieldPath, forbidden } from "@lenj/apimachinery";
import { templateAt, templatePathOf } from "../pod-templates.js";
import type { AdmissionAttributes, AdmissionPlugin } from "../ports.js";
import { containersOf, isMadeOrChanged, type Pod } from "./pod-write.js";

const privilegedIn = (pod: unknown, prefix = ""): string[] =>
  containersOf((pod ?? {}) as Pod).flatMap(({ path, container }) => (container.securityContext?.privileged === true ? prefix + path : []));

function privilegedPaths(write: AdmissionAttributes, object: unknown): string[] {
  if (write.kind.group === "" && write.kind.kind === "Pod") return privilegedIn(object);
  const path = templatePathOf(write);
  return path === undefined ? [] : privilegedIn(templateAt(path, object), `${path}.`);
}

export const denyPrivileged: AdmissionPlugin = {
  name: "DenyPrivileged",
  handles: isMadeOrChanged,
  check: async (write) => {
    // An object from before the setting can still be updated and deleted.
    const known = privilegedPaths(write, write.oldObject);
    return privilegedPaths(write, write.object)
      .filter((path) => !known.includes(path))
      .map((path) => forbidden(FieldPath.of(path, "securityContext", "privileged"), "disallowed by cluster policy"));
  },
};
