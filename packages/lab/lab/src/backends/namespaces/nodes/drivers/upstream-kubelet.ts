// The settings of upstream's kubelet that only a file can give.
import { mkdirSync } from "node:fs";
import { writeDurably } from "@lenj/base/durable";
import { kubeletDropIns } from "../../../../topology/component-settings.js";
import { nodeGraceSeconds } from "../../../../topology/nodes.js";

/** A kubelet renews its lease after a quarter of the duration. With the default of 40 s, a short pause would outlast the lab's grace period. */
export function writeKubeletDropIn(directory: string): void {
  const settings = {
    apiVersion: "kubelet.config.k8s.io/v1beta1",
    kind: "KubeletConfiguration",
    nodeLeaseDurationSeconds: nodeGraceSeconds,
  };
  mkdirSync(`${directory}/${kubeletDropIns}`, { recursive: true });
  writeDurably(`${directory}/${kubeletDropIns}/10-lenj.conf`, JSON.stringify(settings));
}
