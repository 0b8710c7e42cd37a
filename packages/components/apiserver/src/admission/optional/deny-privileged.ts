// --allow-privileged=false. Upstream checks it in the validation of pods and their templates; here a workload fails when it creates a pod.
import { FieldPath, forbidden, newInvalid } from "@lenj/apimachinery";
import type { AdmissionPlugin } from "../ports.js";
import { containersOf, isMadeOrChanged, type Pod } from "./pod-write.js";

const privilegedIn = (pod: unknown): string[] =>
  containersOf((pod ?? {}) as Pod).flatMap(({ path, container }) => (container.securityContext?.privileged === true ? path : []));

export const denyPrivileged: AdmissionPlugin = {
  name: "DenyPrivileged",
  handles: isMadeOrChanged,
  validate: ({ kind, name, object, oldObject }) => {
    if (kind.group !== "" || kind.kind !== "Pod") return;
    // A pod from before the setting can still be updated and deleted.
    const errors = privilegedIn(object)
      .filter((path) => !privilegedIn(oldObject).includes(path))
      .map((path) => forbidden(FieldPath.of(path, "securityContext", "privileged"), "disallowed by cluster policy"));
    if (errors.length > 0) throw newInvalid(kind, name, errors);
  },
};
