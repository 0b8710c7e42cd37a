// The settings of CoreDNS' kubernetes plugin. Pure.
//
// Source: https://coredns.io/plugins/kubernetes/
import { CorefileError, type Directive, normalizeName, type Refuse } from "./syntax.js";

export interface Kubernetes {
  /** Empty without a Corefile: the cluster answers what it knows, and all else outside its domain is forwarded. */
  readonly zones: readonly string[];
  /** Zones in which a name that does not exist goes to the next plugin. */
  readonly fallthrough: readonly string[];
  /** The zone of pod records, if they are not served. */
  readonly disabledZone?: string | undefined;
  readonly ttl: number;
}

export const reverseZones: readonly string[] = ["in-addr.arpa.", "ip6.arpa."];
const ttlSecondsDefault = 5;
const ttlSecondsMax = 3_600;

/** Throws CorefileError. `serverZones` apply if the line names none. */
export function parseKubernetes(directive: Directive, domain: string, serverZones: readonly string[], refuse: Refuse): Kubernetes {
  const [own, named] = [normalizeName(domain), directive.words.slice(1).map(normalizeName)];
  const zones = named.length > 0 ? named : serverZones;
  if (!zones.includes(own) || zones.some((zone) => zone !== own && !reverseZones.includes(zone)))
    refuse(directive, `kubernetes must have the zone ${domain}, and no others than in-addr.arpa and ip6.arpa`);
  let plugin: Kubernetes = { zones, fallthrough: [], disabledZone: `pod.${own}`, ttl: ttlSecondsDefault };
  for (const option of directive.block ?? []) {
    const [first, ...rest] = option.words;
    if (first === "fallthrough") plugin = { ...plugin, fallthrough: rest.length === 0 ? ["."] : rest.map(normalizeName) };
    else if (first === "ttl") {
      if (!/^\d+$/.test(rest.join()) || Number(rest[0]) > ttlSecondsMax)
        throw new CorefileError(option.line, `ttl must be from 0 to ${ttlSecondsMax} seconds`);
      plugin = { ...plugin, ttl: Number(rest[0]) };
    } else if (first === "pods" && rest.join() === "insecure") plugin = { ...plugin, disabledZone: undefined };
    else if (first !== "pods" || rest.join() !== "disabled") refuse(option);
  }
  return plugin;
}
