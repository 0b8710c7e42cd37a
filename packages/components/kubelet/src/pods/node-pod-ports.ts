import type { KubeletConfig } from "../config/config.js";
import { ImagePuller } from "../images/image-puller.js";
import type { KubeletPorts } from "../kubelet-ports.js";
import { allocatable, type NodeFacts } from "../node/core/node-status.js";
import type { RuntimeHealth } from "../node/runtime-health.js";
import type { PodPorts } from "./pod-ports.js";

interface KubeletParts extends Pick<PodPorts, "volumes" | "probes" | "events" | "reporter"> {
  readonly health: RuntimeHealth;
  readonly facts: NodeFacts;
  readonly onSynced: (operation: string) => void;
}

export function nodePodPorts(config: KubeletConfig, ports: KubeletPorts, { health, facts, onSynced, ...parts }: KubeletParts): PodPorts {
  const { clock, random, cri, objects, view } = ports;
  return {
    ...ports,
    ...parts,
    images: new ImagePuller({
      cri,
      clock,
      random,
      objects,
      serialize: config.serializeImagePulls,
      records: ports.pullRecords,
      nodeCredentials: ports.nodeCredentials,
      findPreloaded: ports.findPreloaded,
      takeRestored: ports.takeRestored,
    }),
    settings: {
      nodeName: config.nodeName,
      nodeIPs: config.nodeIPs,
      clusterDNS: config.clusterDNS,
      clusterDomain: config.clusterDomain,
      podLogRoot: config.podLogRoot,
      podPidsMax: config.podPidsMax,
      memoryCapacityBytes: ports.facts.memoryBytes,
      swapBytes: ports.swapBytes,
      killsWholeOnOOM: ports.killsWholeOnOOM,
      seccomp: { root: `${config.rootDirectory}/seccomp`, byDefault: config.seccompDefault ? "RuntimeDefault" : "Unconfined" },
      allocatable: allocatable(facts),
      syncIntervalMs: config.syncMs,
    },
    runtimeName: () => health.name,
    services: () => view.services.list(),
    networkProblem: () => health.networkProblem,
    secondNetwork: () => health.limits?.find(({ type }) => type === "SinglePodNetwork")?.message,
    limitsProblem: () => health.limits?.find(({ type }) => type === "ResourceLimitsAvailable")?.message,
    onSynced: (operation, seconds) => {
      ports.onSynced?.(operation, seconds);
      onSynced(operation);
    },
    runtimeFeatures: (name) => health.handlers.find((handler) => (handler.name ?? "") === name)?.features ?? {},
    runtimeHandler: (name) => (name === undefined || name === "" ? "" : view.runtimeClasses.get(undefined, name)?.handler),
  };
}
