// --allow-privileged=false. Upstream checks it in the validation of pods and their templates.
import { type FieldError, FieldPath, forbidden } from "@lenj/apimachinery";
import { templateAt, templatePathOf } from "../pod-templates.js";
import type { AdmissionPlugin } from "../ports.js";
import { containersOf, isMadeOrChanged, type Pod } from "./pod-write.js";

const podWrites: ReadonlySet<string> = new Set(["", "ephemeralcontainers", "resize"]);

function mistakesIn(pod: Pod, prefix: string): FieldError[] {
  const containers = containersOf(pod);
  const hasHostProcess = containers.some(
    ({ container }) =>
      (container.securityContext?.windowsOptions?.hostProcess ?? pod.spec?.securityContext?.windowsOptions?.hostProcess) === true,
  );
  return [
    ...containers.flatMap(({ path, container }) =>
      container.securityContext?.privileged === true
        ? forbidden(FieldPath.of(prefix + path, "securityContext", "privileged"), "disallowed by cluster policy")
        : [],
    ),
    ...(hasHostProcess ? [forbidden(FieldPath.of(`${prefix}spec`), "hostProcess containers are disallowed by cluster policy")] : []),
  ];
}

export const denyPrivileged: AdmissionPlugin = {
  name: "DenyPrivileged",
  handles: isMadeOrChanged,
  check: async (write) => {
    if (write.kind.group === "" && write.kind.kind === "Pod")
      return podWrites.has(write.subresource) ? mistakesIn(write.object as Pod, "") : [];
    const path = templatePathOf(write);
    return path === undefined ? [] : mistakesIn((templateAt(path, write.object) ?? {}) as Pod, `${path}.`);
  },
};
