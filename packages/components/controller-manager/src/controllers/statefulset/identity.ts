// Who a pod of a StatefulSet is: its number, and from that its name, labels, host name and claims. Pure.
// Source: pkg/controller/statefulset/stateful_set_utils.go.
import type { appsv1, corev1 } from "@lenj/proto/k8s";
import { podFromTemplate } from "../../core/pod-from-template.js";
import { REVISION_LABEL } from "../../core/template-revisions.js";

export const STATEFUL_SET_KIND = { apiVersion: "apps/v1", kind: "StatefulSet" } as const;
const NAME_LABEL = "statefulset.kubernetes.io/pod-name";
const INDEX_LABEL = "apps.kubernetes.io/pod-index";
const ORDINAL_MAX = 2 ** 31 - 1;

/** A pod that is there, or is to be made. */
export interface Member {
  readonly pod: corev1.Pod;
  readonly isNew: boolean;
}

/** "web" and 2 of "web-2"; undefined: no StatefulSet gives such a name. */
function parseMemberName(name = ""): { readonly set: string; readonly ordinal: number } | undefined {
  const match = /^(.*)-(\d+)$/.exec(name);
  const ordinal = Number(match?.[2]);
  return match === null || ordinal > ORDINAL_MAX ? undefined : { set: match[1] ?? "", ordinal };
}

export function isMember(set: appsv1.StatefulSet, pod: corev1.Pod): boolean {
  return parseMemberName(pod.metadata?.name)?.set === set.metadata?.name;
}

/** Of a pod that is a member. */
export function ordinalOf(pod: corev1.Pod): number {
  return parseMemberName(pod.metadata?.name)?.ordinal ?? -1;
}

export function replicasOf({ spec }: appsv1.StatefulSet): number {
  return spec?.replicas ?? 1;
}

/** The number is one of those that the set should have. */
export function isWanted(set: appsv1.StatefulSet, ordinal: number): boolean {
  const start = set.spec?.ordinals?.start ?? 0;
  return ordinal >= start && ordinal < start + replicasOf(set);
}

/** Claims of one pod, as they are when nobody has made them yet; by the names of their templates. */
export function claimsOf(set: appsv1.StatefulSet, ordinal: number): ReadonlyMap<string, corev1.PersistentVolumeClaim> {
  const { name: setName = "", namespace } = set.metadata ?? {};
  return new Map(
    (set.spec?.volumeClaimTemplates ?? []).map(({ metadata, spec }) => [
      metadata?.name ?? "",
      {
        apiVersion: "v1",
        kind: "PersistentVolumeClaim",
        metadata: {
          ...metadata,
          name: `${metadata?.name ?? ""}-${setName}-${ordinal}`,
          ...(namespace !== undefined && { namespace }),
          labels: { ...metadata?.labels, ...set.spec?.selector?.matchLabels },
        },
        ...(spec !== undefined && { spec }),
      },
    ]),
  );
}

export function memberPod(
  set: appsv1.StatefulSet,
  ordinal: number,
  made: { readonly template: corev1.PodTemplateSpec; readonly revision: string },
): corev1.Pod {
  const pod = podFromTemplate(set, made.template, STATEFUL_SET_KIND);
  const name = `${set.metadata?.name ?? ""}-${ordinal}`;
  const named = { ...pod, metadata: { ...pod.metadata, name, labels: { ...pod.metadata?.labels, [REVISION_LABEL]: made.revision } } };
  const spec = { ...pod.spec, hostname: name, subdomain: set.spec?.serviceName ?? "" } as corev1.PodSpec;
  return withClaimVolumes(set, withNameLabels({ ...named, spec }));
}

/** The pod with the labels and the volumes that its number gives it; the same object when it has them. */
export function withIdentity(set: appsv1.StatefulSet, pod: corev1.Pod): corev1.Pod {
  const named = pod.metadata?.labels?.[NAME_LABEL] === pod.metadata?.name ? pod : withNameLabels(pod);
  return hasClaimVolumes(set, pod) ? named : withClaimVolumes(set, named);
}

export function hasClaimVolumes(set: appsv1.StatefulSet, pod: corev1.Pod): boolean {
  return [...claimsOf(set, ordinalOf(pod))].every(([name, claim]) =>
    pod.spec?.volumes?.some((volume) => volume.name === name && volume.persistentVolumeClaim?.claimName === claim.metadata?.name),
  );
}

function withNameLabels(pod: corev1.Pod): corev1.Pod {
  const { name = "", labels } = pod.metadata ?? {};
  return { ...pod, metadata: { ...pod.metadata, labels: { ...labels, [NAME_LABEL]: name, [INDEX_LABEL]: String(ordinalOf(pod)) } } };
}

function withClaimVolumes(set: appsv1.StatefulSet, pod: corev1.Pod): corev1.Pod {
  const claims = claimsOf(set, ordinalOf(pod));
  if (claims.size === 0) return pod;
  const claimed = [...claims].map(([name, claim]) => ({ name, persistentVolumeClaim: { claimName: claim.metadata?.name ?? "" } }));
  const others = (pod.spec?.volumes ?? []).filter(({ name }) => !claims.has(name));
  return { ...pod, spec: { ...pod.spec, volumes: [...claimed, ...others] } as corev1.PodSpec };
}
