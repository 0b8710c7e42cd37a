// Downward API: fields of the pod and resources of its containers as text. Upstream: pkg/fieldpath, pkg/api/v1/resource.
import { quote } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { milliUnits, wholeUnits } from "../../../cgroups/core/amount.js";
import { KubeletCoreError } from "../errors.js";

/** What the downward API exposes besides the Pod object. */
export interface DownwardFacts {
  readonly pod: corev1.Pod;
  readonly podIPs: readonly string[];
  readonly hostIPs: readonly string[];
  /** Default of limits that the container does not set. */
  readonly allocatable: Readonly<Record<string, string>>;
}

/** Text of a fieldRef path. Throws KubeletCoreError "CONFIG" for a path that does not exist. */
export function fieldRefText(path: string, facts: DownwardFacts): string {
  const { metadata, spec } = facts.pod;
  const subscript = /^metadata\.(labels|annotations)\['(.*)'\]$/.exec(path);
  if (subscript !== null) return ownValue(subscript[1] === "labels" ? metadata?.labels : metadata?.annotations, subscript[2] ?? "") ?? "";
  switch (path) {
    case "metadata.name":
      return metadata?.name ?? "";
    case "metadata.namespace":
      return metadata?.namespace ?? "";
    case "metadata.uid":
      return metadata?.uid ?? "";
    case "metadata.labels":
      return formatMap(metadata?.labels ?? {});
    case "metadata.annotations":
      return formatMap(metadata?.annotations ?? {});
    case "spec.host":
    case "spec.nodeName":
      return spec?.nodeName ?? "";
    case "spec.serviceAccountName":
      return spec?.serviceAccountName ?? "";
    case "status.hostIP":
      return facts.hostIPs[0] ?? "";
    case "status.hostIPs":
      return facts.hostIPs.join(",");
    case "status.podIP":
      return facts.podIPs[0] ?? "";
    case "status.podIPs":
      return facts.podIPs.join(",");
    default:
      throw new KubeletCoreError("CONFIG", `unsupported fieldPath: ${path}`);
  }
}

/** The container that a resourceFieldRef names, which cannot be an ephemeral one. Throws KubeletCoreError "CONFIG". */
export function referencedContainer({ spec }: corev1.Pod, name: string): corev1.Container {
  const found = [...(spec?.containers ?? []), ...(spec?.initContainers ?? [])].find((container) => container.name === name);
  if (found === undefined) throw new KubeletCoreError("CONFIG", `container ${name} not found`);
  return found;
}

/**
 * Text of a resourceFieldRef ("limits.cpu") of one container. The first of `defaults` that has a limit stands in for one that the
 * container lacks, except for huge pages. Throws KubeletCoreError "CONFIG".
 */
export function resourceFieldText(
  ref: corev1.ResourceFieldSelector,
  { resources }: corev1.Container,
  defaults: readonly (DownwardFacts["allocatable"] | undefined)[],
): string {
  const [, kind, name] = /^(limits|requests)\.(.+)$/.exec(ref.resource) ?? [];
  if (name === undefined) throw new KubeletCoreError("CONFIG", `unsupported container resource : ${ref.resource}`);
  const units = name === "cpu" ? milliUnits : wholeUnits;
  const lists = kind === "requests" ? [resources?.requests] : [resources?.limits, ...(name.startsWith("hugepages-") ? [] : defaults)];
  const amount = lists.map((list) => units(list?.[name])).find((value) => value > 0) ?? 0;
  return String(Math.ceil(amount / (units(ref.divisor) || units(1))));
}

/** A key can be "constructor". */
export function ownValue(map: Readonly<Record<string, string>> | undefined, key: string): string | undefined {
  return map !== undefined && Object.hasOwn(map, key) ? map[key] : undefined;
}

/** One `key="value"` line per entry, sorted by key, values quoted as Go does. */
export function formatMap(map: Readonly<Record<string, string>>): string {
  return Object.keys(map)
    .sort()
    .map((key) => `${key}=${quote(map[key] ?? "")}`)
    .join("\n");
}
