// From service ports to the rules of the service table. Pure.
//
// An endpoint is picked by random number: for most cluster IPs by the chain that they share, else by a chain of the service port's own.
// Upstream: pkg/proxy/nftables, which has a chain for each service port and endpoint; that takes many times as long to load and to change.

import { fnv1a, isInRange } from "@lenj/base";
import { formatEndpoint, wordsOf } from "./ip-family.js";
import { inRuleSizedParts } from "./nft-table.js";
import { type Part, RuleLedger } from "./rule-ledger.js";
import type { Endpoint, ServicePort } from "./service-map.js";
import {
  type MapName,
  masqueradeFromOutside,
  masqueradeMark,
  oneIn,
  placeMap,
  placesMax,
  type RulePlanOptions,
  type RuleSet,
  sharedChain,
} from "./service-table.js";

export { emptyRuleSet, formatFullSync, formatIncrement, type RulePlanOptions, type RuleSet, tableName } from "./service-table.js";

export const planPart = (port: ServicePort, options: RulePlanOptions): Part => new Planner(options).plan(port);

export function planRules(ports: readonly ServicePort[], options: RulePlanOptions): RuleSet {
  return new RuleLedger().replace(new Map([["all", ports.map((port) => planPart(port, options))]])).after;
}

class Planner {
  readonly chains = new Map<string, readonly string[]>();
  readonly affinitySets = new Map<string, number>();
  readonly elements: [MapName, string][] = [];

  /** How rules call the family's headers. */
  readonly #ip: "ip" | "ip6";

  constructor(readonly options: RulePlanOptions) {
    this.#ip = wordsOf[options.family ?? "IPv4"].ip;
  }

  plan(port: ServicePort): Part {
    const internal = port.internalLocal ? port.localEndpoints : port.clusterEndpoints;
    for (const ip of port.clusterIPs) this.#element("cluster-ips", ip);
    this.#addInternal(port, internal);
    if (port.externalIPs.length > 0 || port.nodePort !== undefined) this.#addExternal(port);
    this.#addFirewall(port);
    for (const endpoint of [...port.clusterEndpoints, ...port.localEndpoints])
      if (endpoint.isLocal || port.unplacedIPs?.includes(endpoint.ip)) this.#element("hairpin", `${endpoint.ip} . ${endpoint.ip}`);
    return { chains: [...this.chains], affinitySets: [...this.affinitySets], elements: this.elements };
  }

  /** Clients of load-balancer addresses from elsewhere than the owner allows are dropped. */
  #addFirewall(port: ServicePort): void {
    const { sourceRanges = [], loadBalancerIPs = [] } = port;
    if (sourceRanges.length === 0 || loadBalancerIPs.length === 0) return;
    const chain = `fw-${chainHash(port)}`;
    // A balancer whose address is the node's own hands on the node's requests under that address.
    const own = this.options.nodeIPs.some((ip) => sourceRanges.some((range) => isInRange(ip, range))) ? loadBalancerIPs : [];
    this.chains.set(chain, [...[...sourceRanges, ...own].map((range) => `${this.#ip} saddr ${range} return`), "drop"]);
    for (const ip of loadBalancerIPs) this.#element("firewall-ips", `${ip} . ${port.protocol} . ${port.port} : goto ${chain}`);
  }

  #addInternal(port: ServicePort, endpoints: readonly Endpoint[]): void {
    if (endpoints.length === 0) {
      // Endpoints elsewhere that may not be used: silence; none at all: refusal.
      const verdict = port.internalLocal && port.clusterEndpoints.length > 0 ? "drop" : "goto reject-connection";
      for (const ip of port.clusterIPs) this.#element("no-endpoint-services", `${ip} . ${port.protocol} . ${port.port} : ${verdict}`);
      return;
    }
    const isShared = port.affinitySeconds === undefined && endpoints.length <= placesMax;
    const chain = isShared
      ? sharedChain(port.protocol)
      : this.#endpointChain(`svc-${chainHash(port)}`, port, endpoints, masqueradeFromOutside(this.options));
    for (const ip of port.clusterIPs) {
      const key = `${ip} . ${port.protocol} . ${port.port}`;
      this.#element("service-ips", `${key} : goto ${chain}`);
      if (!isShared) continue;
      for (const [offset, endpoint] of endpoints.entries())
        this.#element(placeMap(offset + 1), `${key} : ${endpoint.ip} . ${endpoint.port}`);
    }
  }

  #addExternal(port: ServicePort): void {
    const rejected =
      port.clusterEndpoints.length === 0
        ? "goto reject-connection"
        : port.externalLocal && port.localEndpoints.length === 0 && this.options.clusterCIDR === ""
          ? "drop"
          : undefined;
    if (rejected !== undefined) {
      for (const ip of port.externalIPs) this.#element("no-endpoint-services", `${ip} . ${port.protocol} . ${port.port} : ${rejected}`);
      if (port.nodePort !== undefined) this.#element("no-endpoint-nodeports", `${port.protocol} . ${port.nodePort} : ${rejected}`);
      return;
    }
    const chain = `ext-${chainHash(port)}`;
    if (port.externalLocal) {
      const anywhere = this.#endpointChain(`${chain}-any`, port, port.clusterEndpoints, []);
      // Pods and the node itself mean the service, not this node: any endpoint serves them.
      const rules = this.options.clusterCIDR === "" ? [] : [`${this.#ip} saddr ${this.options.clusterCIDR} goto ${anywhere}`];
      rules.push(`fib saddr type local meta mark set mark or ${masqueradeMark} goto ${anywhere}`);
      rules.push(
        ...(port.localEndpoints.length === 0
          ? ["drop"]
          : choiceRules(this.options, port, port.localEndpoints, this.#affinity(port, port.localEndpoints))),
      );
      this.chains.set(chain, rules);
    } else {
      // The endpoint may be on another node, which must answer through this one.
      this.#endpointChain(chain, port, port.clusterEndpoints, [`meta mark set mark or ${masqueradeMark}`]);
    }
    for (const ip of port.externalIPs) this.#element("service-ips", `${ip} . ${port.protocol} . ${port.port} : goto ${chain}`);
    if (port.nodePort !== undefined) this.#element("service-nodeports", `${port.protocol} . ${port.nodePort} : goto ${chain}`);
  }

  #endpointChain(chain: string, port: ServicePort, endpoints: readonly Endpoint[], first: readonly string[]): string {
    this.chains.set(chain, [...first, ...choiceRules(this.options, port, endpoints, this.#affinity(port, endpoints))]);
    return chain;
  }

  /** One set an endpoint remembers its clients, by whichever address they came. */
  #affinity(port: ServicePort, endpoints: readonly Endpoint[]): ((endpoint: Endpoint) => string) | undefined {
    const { affinitySeconds } = port;
    if (affinitySeconds === undefined) return undefined;
    const setOf = (endpoint: Endpoint): string => `aff-${chainHash(port)}-${endpoint.ip.replaceAll(/[.:]/g, "x")}-${endpoint.port}`;
    for (const endpoint of endpoints) this.affinitySets.set(setOf(endpoint), affinitySeconds);
    return setOf;
  }

  #element(map: MapName, element: string): void {
    this.elements.push([map, element]);
  }
}

/** Each rule takes its share of what the rules before it left. */
function shares(endpoints: readonly Endpoint[], options: RulePlanOptions): [Endpoint, string][] {
  return endpoints.map((endpoint, offset) => [endpoint, oneIn(endpoints.length - offset, options)]);
}

function choiceRules(
  options: RulePlanOptions,
  port: ServicePort,
  endpoints: readonly Endpoint[],
  affinitySet: ((endpoint: Endpoint) => string) | undefined,
): string[] {
  const { ip } = wordsOf[options.family ?? "IPv4"];
  const match = `meta l4proto ${port.protocol}`;
  if (affinitySet === undefined) {
    // A map of its own takes the kernel ten times as long to make as a rule.
    if (endpoints.length <= placesMax || options.hasNumgen === false)
      return shares(endpoints, options).map(([endpoint, share]) => `${match}${share} dnat to ${formatEndpoint(endpoint)}`);
    // A number that is not in a rule's map passes the packet on, so each rule takes its share of what is left.
    let left = endpoints.length;
    return inRuleSizedParts(endpoints).map((part) => {
      const choices = part.map((endpoint, offset) => `${offset} : ${endpoint.ip} . ${endpoint.port}`).join(", ");
      const rule = `${match} dnat ${ip} addr . port to numgen random mod ${left} map { ${choices} }`;
      left -= part.length;
      return rule;
    });
  }
  const known = endpoints.map(
    (endpoint) =>
      `${match} ${ip} saddr @${affinitySet(endpoint)} update @${affinitySet(endpoint)} { ${ip} saddr } dnat to ${formatEndpoint(endpoint)}`,
  );
  const fresh = shares(endpoints, options).map(
    ([endpoint, share]) => `${match}${share} update @${affinitySet(endpoint)} { ${ip} saddr } dnat to ${formatEndpoint(endpoint)}`,
  );
  return [...known, ...fresh];
}

/** A short name for a service port: FNV-1a over its name and protocol, in base 36, twice with different seeds. */
function chainHash(port: ServicePort): string {
  const text = `${port.name}/${port.protocol}`;
  return [0x811c9dc5, 0x01000193].map((seed) => fnv1a(text, seed).toString(36).padStart(7, "0")).join("");
}
