// A ReadWriteOncePod claim has one pod, and a disk that pods name directly has one writer on a node.
// Source: pkg/scheduler/framework/plugins/volumerestrictions.

import { hasChange } from "@lenj/component-base/emulation";
import type { corev1 } from "@lenj/proto/k8s";
import type { Plugin } from "../../core/framework.js";
import { namedClaimsOf } from "./claimed-volumes.js";

interface State {
  readonly namespace: string;
  readonly claims: ReadonlySet<string>;
  /** Pods anywhere that use one of them. */
  readonly users: number;
  readonly reason: string;
}

export const volumeRestrictions: Plugin<State> = {
  name: "VolumeRestrictions",
  weight: 0,
  wakesOn: ["NodeAdd", "PodDelete", "Volume"],
  preFilter: ({ pod }, { volumes, nodes, emulation }) => {
    const { namespace = "" } = pod.metadata ?? {};
    const isExclusive = (name: string): boolean =>
      volumes?.claim(namespace, name)?.spec?.accessModes?.includes("ReadWriteOncePod") === true;
    const claims = new Set(namedClaimsOf(pod).filter(isExclusive));
    if (claims.size === 0 && disksOf(pod).length === 0) return "skip";
    const users = nodes.reduce((sum, node) => sum + node.pods.filter((other) => uses(other.pod, { namespace, claims })).length, 0);
    const reason = hasChange("schedulerRewordsExclusiveClaims", emulation)
      ? "node(s) unavailable due to PersistentVolumeClaim with ReadWriteOncePod access mode already in-use by another pod"
      : "node has pod using PersistentVolumeClaim with the same name and ReadWriteOncePod access mode";
    return { namespace, claims, users, reason };
  },
  suppose: (state, _pod, other, _node, sign) => (uses(other.pod, state) ? { ...state, users: state.users + sign } : state),
  filter: ({ pod }, node, { users, reason }) => {
    const isTaken = ([id, isReadOnly]: Disk): boolean =>
      node.pods.some((other) => disksOf(other.pod).some(([same, isShared]) => same === id && !(isReadOnly && isShared)));
    if (disksOf(pod).some(isTaken)) return { isResolvable: true, reasons: ["node(s) had no available disk"] };
    return users === 0 ? undefined : { isResolvable: true, reasons: [reason] };
  },
};

type Disk = readonly [id: string, isReadOnly: boolean | undefined];

function disksOf({ spec }: corev1.Pod): Disk[] {
  return (spec?.volumes ?? []).flatMap(({ gcePersistentDisk: gce, awsElasticBlockStore: aws, iscsi, rbd }): Disk[] => {
    if (gce) return [[`gce ${gce.pdName}`, gce.readOnly]];
    if (aws) return [[`aws ${aws.volumeID}`, false]];
    if (iscsi) return [[`iscsi ${iscsi.iqn}`, iscsi.readOnly]];
    return rbd?.monitors.map((monitor) => [`rbd ${monitor} ${rbd.pool} ${rbd.image}`, rbd.readOnly]) ?? [];
  });
}

function uses(pod: corev1.Pod, { namespace, claims }: Pick<State, "namespace" | "claims">): boolean {
  return pod.metadata?.namespace === namespace && namedClaimsOf(pod).some((claim) => claims.has(claim));
}
