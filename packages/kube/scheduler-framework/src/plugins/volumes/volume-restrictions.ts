// A ReadWriteOncePod claim has one pod, and a disk that pods name directly has one writer on a node.
// Source: pkg/scheduler/framework/plugins/volumerestrictions.

import { hasChange } from "@lenj/component-base/emulation";
import type { corev1 } from "@lenj/proto/k8s";
import { always } from "../../core/cluster-events.js";
import { type Plugin, PodRefusal } from "../../core/framework.js";
import { namedClaimsOf, namesClaim } from "./claimed-volumes.js";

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
  wakesOn: {
    NodeAdd: always,
    PersistentVolumeClaim: (pod, { before, after }) => before === undefined && namesClaim(pod, after),
    // As upstream, a pod of another namespace does not count, although its disk was in the way.
    PodDelete: (pod, { before: gone = {} }) =>
      gone.metadata?.namespace === pod.metadata?.namespace &&
      (contendForDisk(pod, gone) || namedClaimsOf(gone).some((name) => namedClaimsOf(pod).includes(name))),
  },
  preFilter: ({ pod }, { volumes, nodes, emulation }) => {
    const { namespace = "" } = pod.metadata ?? {};
    const missing = volumes && namedClaimsOf(pod).find((name) => volumes.claim(namespace, name) === undefined);
    if (missing !== undefined) return new PodRefusal(`persistentvolumeclaim ${JSON.stringify(missing)} not found`);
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
    if (node.pods.some((other) => contendForDisk(pod, other.pod)))
      return { isResolvable: true, reasons: ["node(s) had no available disk"] };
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

const contendForDisk = (pod: corev1.Pod, other: corev1.Pod): boolean =>
  disksOf(pod).some(([id, isReadOnly]) => disksOf(other).some(([same, isShared]) => same === id && !(isReadOnly && isShared)));

function uses(pod: corev1.Pod, { namespace, claims }: Pick<State, "namespace" | "claims">): boolean {
  return pod.metadata?.namespace === namespace && namedClaimsOf(pod).some((claim) => claims.has(claim));
}
