// Flags of the process that runs fake nodes.

import { Quantity } from "@lenj/apimachinery";
import { labRanges } from "@lenj/base";
import { boolFlag, type FlagValues, intFlag, mapFlag, stringFlag } from "@lenj/component-base";

export const fakeNodesFlags = {
  kubeconfig: stringFlag("Path to the kubeconfig of a user who may impersonate nodes; its gRPC endpoint is used"),
  nodes: intFlag("Number of fake nodes", 1),
  "name-prefix": stringFlag("Beginning of each node's name, which its number follows", "fake-"),
  "hostname-override": stringFlag("Name of the node, with --nodes=1"),
  "node-ip": stringFlag("Address of the node, with --nodes=1"),
  "node-address-range": stringFlag(
    "CIDR that the node addresses are allocated from; every address must be local to this host",
    labRanges.fakeNodes,
  ),
  "node-capacity": mapFlag("Capacity of each node, for example cpu=4,memory=8Gi,pods=110"),
  port: intFlag("Port of the kubelet API of all nodes", 10250),
  "client-ca-file": stringFlag("CA that signs client certificates accepted on --port"),
  "tls-cert-file": stringFlag("Serving certificate, valid for every node address"),
  "tls-private-key-file": stringFlag("Key of the serving certificate"),
  "healthz-bind-address": stringFlag("Address of the health endpoint", "127.0.0.1"),
  "healthz-port": intFlag("Port of the health endpoint", 10248),
  "skip-folder-attach": boolFlag("Do not wait for Lenj's controller manager to attach its volumes, as the kubelet's flag"),
  "only-examples": boolFlag("Simulate only the pods of Lenj's examples, and leave all others Pending"),
} as const;

export type FakeNodesOptions = FlagValues<typeof fakeNodesFlags>;

export function validateOptions(options: FakeNodesOptions): string[] {
  const problems: string[] = [];
  for (const flag of ["kubeconfig", "tlsCertFile", "tlsPrivateKeyFile", "clientCaFile"] as const)
    if (options[flag] === "") problems.push(`--${flag.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)} is required`);
  if (options.nodes < 1) problems.push("--nodes must be greater than 0");
  if (options.nodes > 1 && (options.hostnameOverride !== "" || options.nodeIp !== ""))
    problems.push("--hostname-override and --node-ip require --nodes=1");
  for (const [name, amount] of Object.entries(options.nodeCapacity)) {
    try {
      Quantity.parse(amount);
    } catch {
      problems.push(`--node-capacity ${name}: ${JSON.stringify(amount)} is not a quantity`);
    }
  }
  return problems;
}
