// Flags of the process that runs pretend nodes.
import { boolFlag, type FlagValues, intFlag, mapFlag, stringFlag } from "@lenj/component-base";
import { parseAmount } from "@lenj/kubelet/cgroups/core/amount";

export const pretendFlags = {
  kubeconfig: stringFlag("Path of a kubeconfig file of somebody who may act for nodes; its gRPC server is used"),
  nodes: intFlag("How many nodes", 1),
  "node-address-range": stringFlag("Where the nodes' addresses are taken from; this host answers at all of them", "10.200.128.0/17"),
  "node-capacity": mapFlag("What each node has: cpu=4,memory=8Gi,pods=110"),
  port: intFlag("Port of the nodes' servers", 10250),
  "client-ca-file": stringFlag("CA that signs client certificates accepted on --port"),
  "tls-cert-file": stringFlag("Serving certificate, good for all addresses of the nodes"),
  "tls-private-key-file": stringFlag("Key of the serving certificate"),
  "healthz-bind-address": stringFlag("Address of the health endpoint", "127.0.0.1"),
  "healthz-port": intFlag("Port of the health endpoint", 10248),
  "remove-others": boolFlag("Remove pretend nodes of earlier starts that are not among these", true),
} as const;

export type PretendOptions = FlagValues<typeof pretendFlags>;

export function validatePretendOptions(options: PretendOptions): string[] {
  const problems: string[] = [];
  for (const flag of ["kubeconfig", "tlsCertFile", "tlsPrivateKeyFile", "clientCaFile"] as const)
    if (options[flag] === "") problems.push(`--${flag.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)} is required`);
  if (options.nodes < 1) problems.push("--nodes must be greater than 0");
  for (const [name, amount] of Object.entries(options.nodeCapacity))
    if (parseAmount(amount) === undefined) problems.push(`--node-capacity ${name}: ${JSON.stringify(amount)} is not a quantity`);
  return problems;
}
