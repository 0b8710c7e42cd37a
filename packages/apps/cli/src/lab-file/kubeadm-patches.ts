// Converts the kubeadm patches of a kind configuration to flags of components. Pure.

import { parseUserFile } from "@lenj/apimachinery/yaml";
import { isRecord } from "@lenj/base";
import { actingFields } from "@lenj/kubelet/config-fields";
import { type Bind, type Conversion, consume, sourceOf } from "./conversion.js";
import { isScalar, type Mapping, mappingOf, mappingsOf, textOf } from "./yaml-values.js";

/** The part of the cluster that a patch applies to. */
export interface PatchScope {
  /** The kubelets that each kind of kubeadm configuration concerns. */
  readonly kubelets: Readonly<Record<string, readonly string[]>>;
  readonly mounts: readonly Bind[];
  /** Only the first control plane node's ClusterConfiguration and KubeletConfiguration have an effect, and they apply to all nodes. */
  readonly isClusterWide: boolean;
  /** Gets each patch first, and deletes from it what it converts. */
  readonly convertOwn?: (patch: Mapping) => void;
}

export const bindOf = (mount: Mapping, targetKey: string): Bind => [
  textOf(mount["hostPath"]).replace(/^(?=[^./])/, "./"),
  textOf(mount[targetKey]),
];

export function convertPatches(owner: Mapping, { kubelets, mounts, isClusterWide, convertOwn }: PatchScope, lab: Conversion): void {
  const texts = owner["kubeadmConfigPatches"];
  if (!Array.isArray(texts)) return;
  const patches = texts.map(parsePatch);
  owner["kubeadmConfigPatches"] = patches;
  for (const patch of mappingsOf(patches.flat())) {
    convertOwn?.(patch);
    const kind = textOf(patch["kind"]);
    consume(true, patch, "kind", "apiVersion", "metadata");
    if (kind === "KubeletConfiguration" && isClusterWide) convertKubeletFields(patch, lab);
    const targets = Object.hasOwn(kubelets, kind) ? (kubelets[kind] ?? []) : [];
    convertArgs(mappingOf(patch["nodeRegistration"])["kubeletExtraArgs"], targets, (path) => sourceOf(path, mounts), lab);
    if (kind !== "ClusterConfiguration" || !isClusterWide) continue;
    const { apiServer, scheduler, controllerManager, etcd } = patch;
    const sections = { apiserver: apiServer, scheduler, "controller-manager": controllerManager, store: mappingOf(etcd)["local"] };
    for (const [component, section] of Object.entries(sections)) {
      const { extraArgs, extraVolumes } = mappingOf(section);
      const volumes = mappingsOf(extraVolumes).map((volume) => bindOf(volume, "mountPath"));
      convertArgs(extraArgs, [component], (path) => sourceOf(sourceOf(path, volumes) ?? path, mounts), lab);
      consume(true, mappingOf(section), "extraVolumes");
    }
  }
}

/** One text may hold several patches. */
export function parsePatch(text: unknown, index: number): unknown {
  try {
    if (typeof text !== "string") return text;
    const values = parseUserFile(text, { asTyped: true }).map(({ value }) => value);
    return values.length === 1 ? values[0] : values;
  } catch (error) {
    throw new Error(`kubeadmConfigPatches[${index}]: ${(error as Error).message}`, { cause: error });
  }
}

/** kubeadm v1beta3 has a mapping, and v1beta4 a list of names and values. */
function convertArgs(args: unknown, components: readonly string[], onHost: (path: string) => string | undefined, lab: Conversion): void {
  const add = (flag: string, value: string): boolean =>
    components.length > 0 && components.every((component) => lab.addFlag(component, flag, value, onHost));
  for (const [flag, value] of Object.entries(mappingOf(args))) {
    // As in any merge patch, a value replaces that of an earlier patch, and null removes it.
    for (const component of components) lab.removeFlag(component, flag);
    consume(isScalar(value) && add(flag, value), mappingOf(args), flag);
  }
  for (const arg of mappingsOf(args)) consume("name" in arg && add(textOf(arg["name"]), textOf(arg["value"])), arg, "name", "value");
}

/** The kubelet's flag for a top-level field of KubeletConfiguration. */
export const kubeletFlagOf = (field: string): string | undefined =>
  Object.hasOwn(actingFields, field) ? actingFields[field]?.option.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`) : undefined;

function convertKubeletFields(patch: Mapping, lab: Conversion): void {
  for (const [field, value] of Object.entries(patch)) {
    const flag = kubeletFlagOf(field);
    const sign = actingFields[field]?.type === "thresholds" ? "<" : "=";
    const items: unknown[] = isRecord(value) ? Object.entries(value).map(([key, one]) => `${key}${sign}${textOf(one)}`) : [value].flat();
    consume(flag !== undefined && items.every(isScalar) && lab.addFlag("kubelet", flag, items.join()), patch, field);
  }
}
