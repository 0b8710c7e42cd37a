// Which fields the generator varies.
import type { FieldFilter } from "./mutations.js";

/** Fields whose content has the same rules as that of a sibling. Only their own members are varied. */
const twins = [
  ...["initContainers", "ephemeralContainers", "initContainerStatuses", "ephemeralContainerStatuses", "inlineVolumeSpec"],
  ...["readinessProbe", "startupProbe", "postStart", "podAffinity", "lastState", "notReadyAddresses", "egress"],
];
const templateFields = ["restartPolicy", "activeDeadlineSeconds", "hostname", "subdomain", "containers"];

/** Types that many kinds embed are walked in full once, and elsewhere only where the embedding kind has rules of its own. */
export function fieldFilter(kind: string): FieldFilter {
  return (owner, path) => {
    const name = String(path.at(-1));
    if (owner.goName === "ObjectMeta") {
      const wanted = path.length === 2 ? ["name", "finalizers"] : ["name", "labels", "annotations"];
      return kind === "ConfigMap" ? name !== "managedFields" : wanted.includes(name);
    }
    if (kind !== "Pod" && owner.goName === "PodSpec") return templateFields.includes(name);
    if (kind !== "Pod" && owner.goName === "Container") return name === "image";
    const names = path.filter((step) => typeof step === "string");
    if (names.slice(0, -2).some((step) => twins.includes(step))) return false;
    // JSON schemas nest without end.
    const [, first, ...below] = names.slice(names.indexOf("openAPIV3Schema"));
    if (!names.includes("openAPIV3Schema") || owner.goName !== "JSONSchemaProps") return true;
    return below.length === 0 || (first === "properties" && below.length === 2);
  };
}
