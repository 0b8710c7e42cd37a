// Flags of the process that scales groups of nodes.
import { labRanges } from "@lenj/base";
import { boolFlag, durationFlag, type FlagValues, intFlag, stringFlag } from "@lenj/component-base";
import { type NodeGroup, parseNodeGroup } from "./core/node-group.js";

export const autoscalerFlags = {
  kubeconfig: stringFlag("Path to the kubeconfig of a user who may impersonate nodes; its gRPC endpoint is used"),
  "node-groups": stringFlag(
    "Node groups, separated by spaces, each with a name, limits and node resources: small,max=5,cpu=2,memory=4Gi large,max=2,cpu=16,label:disk=ssd,taint:big=yes:NoSchedule",
  ),
  "supervisor-socket": stringFlag("Socket of the lab's supervisor, which creates the nodes of groups with kind=real"),
  "scale-down-unneeded-time": durationFlag("How long a node must be unneeded before it is removed", 60_000),
  "node-address-range": stringFlag(
    "CIDR that the node addresses are allocated from; every address must be local to this host",
    labRanges.fakeGroupNodes,
  ),
  port: intFlag("Port of the kubelet API of all nodes", 10250),
  "client-ca-file": stringFlag("CA that signs client certificates accepted on --port"),
  "tls-cert-file": stringFlag("Serving certificate, valid for every node address"),
  "tls-private-key-file": stringFlag("Key of the serving certificate"),
  "skip-folder-attach": boolFlag("Do not wait for Lenj's controller manager to attach its volumes, as the kubelet's flag"),
  "healthz-bind-address": stringFlag("Address of the health endpoint", "127.0.0.1"),
  "healthz-port": intFlag("Port of the health endpoint", 10248),
} as const;

export type AutoscalerFlags = FlagValues<typeof autoscalerFlags>;

/** Throws Error with what is wrong. */
export const groupsOf = ({ nodeGroups }: Pick<AutoscalerFlags, "nodeGroups">): NodeGroup[] =>
  nodeGroups
    .split(" ")
    .filter((text) => text !== "")
    .map(parseNodeGroup);

export function validateAutoscalerFlags(options: AutoscalerFlags): string[] {
  const problems: string[] = [];
  for (const flag of ["kubeconfig", "tlsCertFile", "tlsPrivateKeyFile", "clientCaFile", "nodeGroups"] as const)
    if (options[flag] === "") problems.push(`--${flag.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)} is required`);
  try {
    const names = groupsOf(options).map(({ name }) => name);
    if (options.supervisorSocket === "" && groupsOf(options).some(({ isReal }) => isReal))
      problems.push("--supervisor-socket is required for groups with kind=real");
    const twice = names.find((name, position) => names.indexOf(name) !== position);
    if (twice !== undefined) problems.push(`--node-groups names ${twice} twice`);
  } catch (error) {
    problems.push(`--node-groups: ${(error as Error).message}`);
  }
  return problems;
}
