// Converts the fields of a KubeletConfiguration to the kubelet's flags. Pure.
import { isRecord } from "@lenj/base";
import { actingFields, groupFields, idleFields } from "@lenj/kubelet/config-fields";
import { asksForNothing } from "@lenj/kubelet/config-file";
import { type Conversion, consume } from "../lab-file/conversion.js";
import { isScalar, type Mapping, mappingOf, meaningOf, textOf } from "../lab-file/yaml-values.js";

/** Fields that Lenj's kubelet lacks, and that affect only diagnostics, speed, or where the node's cgroups are. */
export const isHarmlessKubeletField = (field: string): boolean =>
  /^(logging|tracing|contentType|cgroupRoot|maxOpenFiles|maxParallelImagePulls|(kubeAPI|registryPull|eventRecord)QPS|(kubeAPI|registry|event)Burst|enable(ContentionProfiling|ProfilingHandler|DebugFlagsHandler)|containerLog(MaxWorkers|MonitorInterval))$/.test(
    field,
  );

/** The kubelet's flag for a field of KubeletConfiguration. */
export const kubeletFlagOf = (field: string): string | undefined =>
  Object.hasOwn(actingFields, field) ? actingFields[field]?.option.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`) : undefined;

export function convertKubeletFields(group: Mapping, onHost: (path: string) => string | undefined, lab: Conversion, prefix = ""): void {
  for (const [key, value] of Object.entries(group)) {
    const field = `${prefix}${key}`;
    const [flag, text] = [kubeletFlagOf(field), formatValue(field, value)];
    if (groupFields.has(field)) convertKubeletFields(mappingOf(value), onHost, lab, `${field}.`);
    else if (flag !== undefined) consume(text !== undefined && lab.addFlag("kubelet", flag, text, onHost), group, key);
    else if (Object.hasOwn(idleFields, field))
      consume(isHarmlessKubeletField(field) || (isScalar(value) && asksForNothing(meaningOf(value), idleFields[field])), group, key);
  }
}

function formatValue(field: string, value: unknown): string | undefined {
  const type = Object.hasOwn(actingFields, field) ? actingFields[field]?.type : undefined;
  // The flag would replace the taint of the control plane.
  if (type === "[]v1.Taint") return undefined;
  const sign = type === "thresholds" ? "<" : "=";
  const items: unknown[] = isRecord(value) ? Object.entries(value).map(([key, one]) => `${key}${sign}${textOf(one)}`) : [value].flat();
  return items.every(isScalar) ? items.join() : undefined;
}
