// The processes that are clients of the API, with the identities and settings of a real lab (@lenj/lab/topology).

import type { InProcessUser } from "@lenj/apiserver/in-process-client";
import { componentAgent, labRanges } from "@lenj/base";
import { encodeHex } from "@lenj/base/bytes";
import type { ApiClient } from "@lenj/client";
import { startControllers, startScheduler } from "@lenj/cluster/control-plane";
import { controllerManagerAddress, dnsAddress, nodeAddress, type ProcessKind, schedulerAddress } from "@lenj/lab";
import { certificate } from "@lenj/virtual-world";
import { APILink } from "./api/api-link.js";
import type { APIServers } from "./api/api-servers.js";
import type { Program, ProgramPorts } from "./kernel/lab-process.js";
import { type Authority, createNotary } from "./pki/notary.js";

type Start = (ports: ProgramPorts & { readonly client: ApiClient }, link: APILink) => Program;

export const controllerConfig = {
  clusterCIDRs: [labRanges.pods],
  loadBalancerRange: labRanges.loadBalancers,
  nodeMonitorPeriodMs: 1_000,
  nodeMonitorGracePeriodMs: 16_000,
  rootCA: certificate,
};

const systemUser = (component: string): InProcessUser => ({ name: `system:${component}`, agent: componentAgent(component) });
const serviceAccount = (name: string, component: string): InProcessUser => ({
  name: `system:serviceaccount:kube-system:${name}`,
  groups: ["system:serviceaccounts", "system:serviceaccounts:kube-system"],
  agent: componentAgent(component),
});

/** The first start of a process takes its identity from `leaseHolders`, if it is there, so that it need not wait for its own lease. */
export function addComponents(servers: APIServers, authority: Authority, leaseHolders: Map<string, string>): void {
  const { supervisor, nodes } = servers;
  const candidateOf = (lease: string, { incarnation, random }: ProgramPorts): string => {
    const holder = leaseHolders.get(lease);
    leaseHolders.delete(lease);
    return holder ?? `${incarnation.host}_${encodeHex(random.bytes(16))}`;
  };
  const add = (name: string, kind: ProcessKind, address: string, user: InProcessUser, start: Start): void => {
    const boot = (ports: ProgramPorts): Program => {
      const link = new APILink(ports.incarnation, servers);
      return start({ ...ports, client: link.clientOf(user) }, link);
    };
    supervisor.add({ name, kind, boot }, address);
  };
  const notary = createNotary(supervisor, authority);
  add("controller-manager-1", "controller-manager", controllerManagerAddress, systemUser("kube-controller-manager"), (ports, link) => {
    const clientOf = (account: string): ApiClient => link.clientOf(serviceAccount(account, "kube-controller-manager"));
    const external = <T>(work: Promise<T>): Promise<T> => supervisor.loop.external(ports.clock, work);
    return startControllers(
      { ...ports, external, clientOf, notary, discovery: link, config: controllerConfig },
      candidateOf("kube-controller-manager", ports),
    );
  });
  add("scheduler-1", "scheduler", schedulerAddress, systemUser("kube-scheduler"), (ports) =>
    startScheduler(ports, candidateOf("kube-scheduler", ports)),
  );
  add("dns-1", "dns", dnsAddress(1), serviceAccount("coredns", "lenj-dns"), (ports) => nodes.pods.startDNS(dnsAddress(1), ports));
  for (const [index, [name, node]] of [...nodes.byName].entries()) {
    const user = { name: `system:node:${name}`, groups: ["system:nodes"], agent: componentAgent("kubelet") };
    add(`${name}/kubelet`, "kubelet", nodeAddress(index + 1), user, (ports) => node.startKubelet(ports));
    add(`${name}/proxy`, "proxy", nodeAddress(index + 1), systemUser("kube-proxy"), (ports) => node.startProxy(ports));
  }
}
