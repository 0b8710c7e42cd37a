// The nftables rules for partitions and packet loss. Hosts are named by their ports on the bridge. Pure.
//
// Normally the bridge drops the packets. Kernels without the bridge family, such as WSL2's, have each receiver drop them by the sender's MAC address.
import { addressPlan } from "../../../topology/addresses.js";
import { formatLossRules, lossMatch } from "../../faults/network/link-plan.js";

/** Stands for the bridge's own interface, where the ingress, load balancers and experiments send from. */
export const bridgePort = "bridge";

/** Of what passes the bridge's own interface, loss applies to egress and to the host's ports, but not to the registry or `lenj` commands. */
const beyondLab = `!= { 10.200.0.0/31, 10.200.0.4-10.200.255.255, ${addressPlan.serviceCIDR}, ${addressPlan.widePodCIDR} }`;

export interface Drops {
  readonly blocked: readonly (readonly [from: string, to: string])[];
  readonly lossPercent: ReadonlyMap<string, number>;
}

/** The chains run before br_netfilter, which has priority 0 and skips other hooks of that priority, depending on their order. */
export const bridgeTable = `table bridge lenj {
  set blocked { type ifname . ifname; }
  set unheard { type ifname; }
  set unreached { type ifname; }
  chain loss { }
  chain input { type filter hook input priority -200; policy accept; iifname @unheard drop; ip daddr ${beyondLab} jump loss; }
  chain output { type filter hook output priority -200; policy accept; oifname @unreached drop; ip saddr ${beyondLab} jump loss; }
  chain forward { type filter hook forward priority -200; policy accept; iifname . oifname @blocked drop; jump loss; }
}`;

/** Replaces the content of `bridgeTable` in one transaction. */
export function formatBridgeRules({ blocked, lossPercent }: Drops): string {
  const elementOf = ([from, to]: Drops["blocked"][number]): string =>
    to === bridgePort ? `unheard { "${from}" }` : from === bridgePort ? `unreached { "${to}" }` : `blocked { "${from}" . "${to}" }`;
  return [
    ...["blocked", "unheard", "unreached"].map((set) => `flush set bridge lenj ${set}`),
    ...blocked.map((pair) => `add element bridge lenj ${elementOf(pair)}`),
    formatLossRules(lossPercent),
  ].join("\n");
}

/** Replaces the table in one receiver's network namespace. The chain runs before defragmentation and connection tracking. */
export function formatReceiverRules(receiver: string, { blocked, lossPercent }: Drops, macOf: (port: string) => string): string {
  // With br_netfilter, the bridge's namespace also sees the packets between hosts.
  const arrives = receiver === bridgePort ? `ether daddr ${macOf(bridgePort)}` : 'iifname "eth0"';
  const matches = [
    ...blocked.filter(([, to]) => to === receiver).map(([from]) => macOf(from)),
    ...(receiver === bridgePort ? [] : [...lossPercent]).map(
      ([port, percent]) => `${port === receiver ? `!= ${macOf(bridgePort)}` : macOf(port)} ${lossMatch(percent)}`,
    ),
    ...[...lossPercent].flatMap(([port, percent]) => {
      if (receiver === bridgePort) return `${macOf(port)} ip daddr ${beyondLab} ${lossMatch(percent)}`;
      return port === receiver ? `${macOf(bridgePort)} ip saddr ${beyondLab} ${lossMatch(percent)}` : [];
    }),
  ];
  return [
    "add table inet lenj-faults",
    "add chain inet lenj-faults arriving { type filter hook prerouting priority -450; }",
    "flush chain inet lenj-faults arriving",
    ...matches.map((match) => `add rule inet lenj-faults arriving ${arrives} ether saddr ${match} drop`),
  ].join("\n");
}
