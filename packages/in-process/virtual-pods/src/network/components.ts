// The proxy and the cluster DNS server, on the simulated network.
import { type Clock, delay, type Logger, labRanges, Notifier, type Random, TaskGroup } from "@lenj/base";
import { type ApiClient, InformerFactory, resources } from "@lenj/client";
import { createClusterView, rotateAddresses } from "@lenj/dns/assembly";
import { answerQuestion } from "@lenj/dns/core";
import type { corev1, discoveryv1 } from "@lenj/proto/k8s";
import { PolicyKeeper, systemPeersOf } from "@lenj/proxy/assembly";
import { formatFullSync, formatIncrement, observeServicePorts, planRules, type RuleSet } from "@lenj/proxy/core";
import type { Host } from "./network.js";

export interface ComponentPorts {
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

export interface Component {
  /** Resolves if it stops because of a bug. */
  readonly failed: Promise<Error>;
  close(): Promise<void>;
}

export interface ProxySettings {
  /** Default: that of a lab. */
  readonly clusterCIDR?: string;
  /** NetworkPolicies select these addresses as the kube-dns pods. */
  readonly dnsAddresses?: readonly string[];
}

export const clusterDomain = "cluster.local";
/** The default of --nftables-min-sync-period. */
const minSyncPeriodMs = 100;

export function startProxy(nodeName: string, { netfilter, address }: Host, settings: ProxySettings, ports: ComponentPorts): Component {
  const { clusterCIDR = labRanges.pods, dnsAddresses = [] } = settings;
  const informers = new InformerFactory(ports);
  const services = informers.informer<corev1.Service>(resources.services);
  const slices = informers.informer<discoveryv1.EndpointSlice>(resources.endpointSlices);
  const nodes = informers.informer<corev1.Node>(resources.nodes, { fieldSelector: `metadata.name=${nodeName}` });
  const changed = new Notifier();
  const notify = (): void => changed.notify();
  for (const informer of [services, slices, nodes]) informer.addHandler({ onAdd: notify, onUpdate: notify, onDelete: notify });
  informers.start();
  const policies = new PolicyKeeper({
    ...ports,
    nodeName,
    minSyncPeriodMs,
    families: ["IPv4"],
    systemPeers: systemPeersOf({ dns: dnsAddresses, ingress: [] }),
    executeScript: (script) => netfilter.execute(script),
  });
  const tasks = new TaskGroup();
  tasks.run("network policies", (signal) => policies.run(signal));
  tasks.run("services", async (signal) => {
    await informers.waitForSync(signal);
    const options = { clusterCIDR, nodeIPs: [address] };
    for (let installed: RuleSet | undefined; !signal.aborted; await changed.wait(ports.clock, undefined, signal)) {
      const node = { name: nodeName, zone: nodes.lister.list()[0]?.metadata?.labels?.["topology.kubernetes.io/zone"] ?? "" };
      const desired = planRules(observeServicePorts(services.lister.list(), slices.lister.list(), node), options);
      const script = installed === undefined ? formatFullSync(desired, options) : formatIncrement(installed, desired);
      netfilter.execute(script);
      installed = desired;
      if (script !== "") ports.logger.info("Synced", { services: services.lister.list().length, rulesChanged: true });
      await delay(ports.clock, minSyncPeriodMs, signal);
    }
  });
  return {
    failed: Promise.race([tasks.failed, informers.failed]),
    close: async () => void (await Promise.all([tasks.close(), policies.close(), informers.close()])),
  };
}

export function startDNS({ root }: Host, ports: ComponentPorts): Component {
  const informers = new InformerFactory(ports);
  let [serial, turn] = [1, 0];
  const view = createClusterView(informers, () => serial++);
  informers.start();
  // The timer keeps a paused server from responding.
  root.dnsServer = (question, reply) =>
    ports.clock.after(0, () => {
      if (!informers.hasSynced) return reply({ rcode: "SERVFAIL", answers: [] });
      const { rcode, answers } = answerQuestion(question, view, clusterDomain, serial);
      reply({ rcode, answers: rotateAddresses(answers, answers.length > 1 ? turn++ : 0) });
    });
  return {
    failed: informers.failed,
    close: () => {
      root.dnsServer = undefined;
      return informers.close();
    },
  };
}
