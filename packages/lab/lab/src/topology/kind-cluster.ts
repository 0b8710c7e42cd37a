// What makes a lab look like a cluster of kind (`lenj kind`). Pure.
import type { KubeObject } from "@lenj/client";
import {
  addressPlan,
  apiserverAddress,
  apiserverPorts,
  controllerManagerAddress,
  nodeAddress,
  schedulerAddress,
  storeAddress,
  storePorts,
} from "./addresses.js";
import type { KindCluster, LabConfig } from "./config.js";

export const controlPlaneRole = "node-role.kubernetes.io/control-plane";
const kindProvisioner = "rancher.io/local-path";

export function kindNodeName(ordinal: number, { name, controlPlanes }: KindCluster): string {
  const [role, count] = ordinal <= controlPlanes ? ["control-plane", ordinal] : ["worker", ordinal - controlPlanes];
  return `${name}-${role}${count === 1 ? "" : count}`;
}

/** Whether the cluster has a load balancer for the API servers of several control plane nodes. */
export const hasExternalBalancer = ({ kind, apiservers = 1 }: LabConfig): boolean => (kind?.controlPlanes ?? 1) > 1 && apiservers > 1;

/** The name under which pods of all kind clusters on this host reach the API server of one. */
export const internalNameOf = (config: LabConfig): string =>
  `${config.kind?.name}-${hasExternalBalancer(config) ? "external-load-balancer" : "control-plane"}`;

export const clusterDomainOf = ({ kind, member }: Pick<LabConfig, "kind" | "member">): string =>
  (kind ?? member?.link)?.dnsDomain ?? addressPlan.clusterDomain;

/** What its listener is called between `lenj up` and the supervisor. */
export const mappingListener = (position: number): string => `mapping-${position}`;

/** The lab's objects as kind has them. An ingress controller that the user installs must get the Ingresses without a class. */
export function asInKind(object: KubeObject): KubeObject {
  if (object.kind === "IngressClass") return { ...object, metadata: { name: object.metadata?.name } };
  if (object.kind !== "StorageClass") return object;
  const fields = { provisioner: kindProvisioner, volumeBindingMode: "WaitForFirstConsumer", allowVolumeExpansion: undefined };
  return { ...object, ...fields };
}

/** For nft on a control plane node. Its components run on hosts of their own, but clients expect them at the node's address. */
export function formatControlPlanePorts(ordinal: number, config: LabConfig): string {
  const { storeReplicas, apiservers = 1, kind } = config;
  const node = nodeAddress(ordinal, config);
  const store = storeAddress(Math.min(ordinal, storeReplicas));
  const servers = {
    [apiserverPorts.rest]: apiserverAddress(Math.min(ordinal, apiservers)),
    [storePorts.client]: store,
    [kind?.storeMetricsPort ?? storePorts.metrics]: `${store}:${storePorts.metrics}`,
    10257: controllerManagerAddress,
    10259: schedulerAddress,
  };
  const rules = Object.entries(servers).map(([port, to]) => `ip daddr ${node} tcp dport ${port} dnat to ${to};`);
  const hosts = [...new Set(Object.values(servers).map((to) => to.replace(/:.*/, "")))];
  return `table ip lenj-control-plane {
  chain ports { ${rules.join(" ")} }
  chain prerouting { type nat hook prerouting priority -110; jump ports; }
  chain output { type nat hook output priority -110; jump ports; }
  chain postrouting {
    type nat hook postrouting priority 90;
    ct status dnat ct original ip daddr ${node} ip daddr { ${hosts} } masquerade;
  }
}\n`;
}
