import type { Plugin } from "../core/framework.js";
import { dynamicResources } from "./dynamic-resources/dynamic-resources.js";
import { imageLocality } from "./image-locality/image-locality.js";
import { interPodAffinity, parseInterPodAffinity } from "./inter-pod-affinity/inter-pod-affinity.js";
import { nodeAffinity, parseNodeAffinity } from "./node-affinity/node-affinity.js";
import { nodeDeclaredFeatures } from "./node-declared-features/node-declared-features.js";
import { nodeName } from "./node-name/node-name.js";
import { nodePorts } from "./node-ports/node-ports.js";
import {
  nodeResourcesBalancedAllocation,
  parseBalancedAllocation,
} from "./node-resources-balanced-allocation/node-resources-balanced-allocation.js";
import { nodeResourcesFit, parseNodeResourcesFit } from "./node-resources-fit/node-resources-fit.js";
import { nodeUnschedulable } from "./node-unschedulable/node-unschedulable.js";
import { parsePodTopologySpread } from "./pod-topology-spread/arguments.js";
import { podTopologySpread } from "./pod-topology-spread/pod-topology-spread.js";
import { schedulingGates } from "./scheduling-gates/scheduling-gates.js";
import { taintToleration } from "./taint-toleration/taint-toleration.js";
import { nodeVolumeLimits } from "./volumes/node-volume-limits.js";
import { volumeBinding } from "./volumes/volume-binding.js";
import { volumeRestrictions } from "./volumes/volume-restrictions.js";
import { volumeZone } from "./volumes/volume-zone.js";
import { parseDynamicResources, parseVolumeBinding } from "./waiting-time.js";

/** The default profile, in the order in which upstream asks its plugins. */
export const defaultPlugins: readonly Plugin[] = [
  schedulingGates,
  nodeUnschedulable,
  nodeName,
  taintToleration as Plugin,
  nodeAffinity,
  nodePorts,
  nodeResourcesFit as Plugin,
  volumeRestrictions as Plugin,
  nodeVolumeLimits as Plugin,
  volumeBinding as Plugin,
  volumeZone as Plugin,
  podTopologySpread as Plugin,
  interPodAffinity as Plugin,
  dynamicResources as Plugin,
  nodeResourcesBalancedAllocation,
  imageLocality as Plugin,
  nodeDeclaredFeatures,
];

/** Plugins that take arguments, made from those of the configuration file. Each throws an Error that names the field which is wrong. */
export const configurablePlugins: Readonly<Record<string, (args: unknown, path: string) => Plugin>> = {
  DynamicResources: parseDynamicResources,
  InterPodAffinity: parseInterPodAffinity,
  NodeAffinity: parseNodeAffinity,
  NodeResourcesBalancedAllocation: parseBalancedAllocation,
  NodeResourcesFit: parseNodeResourcesFit,
  PodTopologySpread: parsePodTopologySpread,
  VolumeBinding: parseVolumeBinding,
};
export { classOfResource } from "./dynamic-resources/extended-resources.js";
export { usesOf } from "./dynamic-resources/inventory.js";
