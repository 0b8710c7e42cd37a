// Which Node objects the lab created at an earlier start and no longer runs. The scheduler would keep binding pods to them. Pure.
import { groupLabel, hasFakeNodeLabel, migrateNodeLabels, parseNodeGroup } from "@lenj/node-autoscaler/groups";
import type { corev1 } from "@lenj/proto/k8s";
import { nodeAddress, ordinals } from "../../../topology/addresses.js";
import type { LabConfig } from "../../../topology/config.js";
import { nodeName, nodesMax } from "../../../topology/nodes.js";

/** A Node that the user created, or that joined from another host, has neither the lab's labels nor its address. */
export function findFormerNodes(
  nodes: readonly corev1.Node[],
  config: Pick<LabConfig, "nodes" | "fakeNodes" | "fakeNodePrefix" | "nodeGroups" | "kind">,
): string[] {
  const groups = (config.nodeGroups ?? []).map((text) => parseNodeGroup(text).name);
  const absent = ordinals(nodesMax).slice(config.nodes);
  const isFormer = ({ metadata: { name = "", labels = {} } = {}, status }: corev1.Node): boolean => {
    const [, prefix = "", digits] = /^(.+)-(\d+)$/.exec(name) ?? [];
    const ordinal = Number(digits);
    if (labels[groupLabel] === prefix) return !groups.includes(prefix);
    if (`${prefix}-` === (config.fakeNodePrefix ?? "fake-"))
      return hasFakeNodeLabel(migrateNodeLabels(labels)) && ordinal > (config.fakeNodes ?? 0);
    return absent.some((n) => name === nodeName(n, config) && status?.addresses?.some(({ address }) => address === nodeAddress(n, config)));
  };
  return nodes.filter(isFormer).map(({ metadata }) => metadata?.name ?? "");
}
