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
  /** Zones whose names are those of ServiceImports. */
  readonly multicluster?: readonly string[];
}

export const reverseZones: readonly string[] = ["in-addr.arpa.", "ip6.arpa."];
const ttlSecondsDefault = 5;
const ttlSecondsMax = 3_600;

/** Throws CorefileError. `serverZones` apply if the line names none. */
export function parseKubernetes(directive: Directive, domain: string, serverZones: readonly string[], refuse: Refuse): Kubernetes {
  const [own, named] = [normalizeName(domain), directive.words.slice(1).map(normalizeName)];
  const zones = named.length > 0 ? named : serverZones;
  let plugin: Kubernetes = { zones, fallthrough: [], disabledZone: `pod.${own}`, ttl: ttlSecondsDefault };
  for (const option of directive.block ?? []) {
    const [first, ...rest] = option.words;
    if (first === "fallthrough") plugin = { ...plugin, fallthrough: rest.length === 0 ? ["."] : rest.map(normalizeName) };
    else if (first === "ttl") {
      if (!/^\d+$/.test(rest.join()) || Number(rest[0]) > ttlSecondsMax)
        throw new CorefileError(option.line, `ttl must be from 0 to ${ttlSecondsMax} seconds`);
      plugin = { ...plugin, ttl: Number(rest[0]) };
    } else if (first === "multicluster") {
      const multicluster = rest.map(normalizeName);
      const foreign = multicluster.find((zone) => !zones.includes(zone));
      if (foreign !== undefined) throw new CorefileError(option.line, `the multicluster zone ${foreign} must be a zone of kubernetes`);
      plugin = { ...plugin, multicluster };
    } else if (first === "pods" && rest.join() === "insecure") plugin = { ...plugin, disabledZone: undefined };
    else if (first !== "pods" || rest.join() !== "disabled") refuse(option);
  }
  const known = [own, ...reverseZones, ...(plugin.multicluster ?? [])];
  if (!zones.includes(own) || zones.some((zone) => !known.includes(zone)))
    refuse(directive, `kubernetes must have the zone ${domain}, and no others than in-addr.arpa, ip6.arpa and those of multicluster`);
  return plugin;
}
