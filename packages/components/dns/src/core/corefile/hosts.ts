// CoreDNS' hosts plugin, with inline entries. Pure.
//
// Source: https://coredns.io/plugins/hosts/
import { addressOfReverse } from "../cluster-names.js";
import type { Reply } from "../respond.js";
import { CorefileError, type Directive, isInZone, normalizeName, parseAddress, type Refuse } from "./syntax.js";

export interface Hosts {
  /** Empty: all names. */
  readonly zones: readonly string[];
  readonly entries: readonly { readonly address: string; readonly name: string }[];
  readonly ttl: number;
  readonly hasReverse: boolean;
  readonly fallthrough: readonly string[];
}

/** Throws CorefileError. */
export function parseHosts(directive: Directive, refuse: Refuse): Hosts {
  const [, file, ...zones] = directive.words;
  if (file !== undefined && file !== "/etc/hosts") refuse(directive, `the file ${file} is not read: only inline entries are supported`);
  const hosts = { zones: zones.map(normalizeName), ttl: 3_600, hasReverse: true, fallthrough: [] as string[] };
  const entries: Hosts["entries"][number][] = [];
  for (const option of directive.block ?? []) {
    const [first = "", ...rest] = option.words;
    const address = parseAddress(first);
    if (first === "fallthrough") hosts.fallthrough = rest.length === 0 ? ["."] : rest.map(normalizeName);
    else if (first === "no_reverse") hosts.hasReverse = false;
    else if (first === "ttl") {
      hosts.ttl = Number(rest[0]);
      if (!Number.isInteger(hosts.ttl) || hosts.ttl < 1 || hosts.ttl > 65_535)
        throw new CorefileError(option.line, "ttl must be from 1 to 65535 seconds");
    } else if (first === "reload") continue;
    else if (address === undefined) refuse(option, `"${first}" is neither an IP address nor a supported option of hosts`);
    else if (hosts.fallthrough.length > 0) throw new CorefileError(option.line, "the entries of hosts must come before fallthrough");
    else entries.push(...rest.map((name) => ({ address, name: normalizeName(name) })));
  }
  return { ...hosts, entries };
}

/** `name` is normalized. Undefined: the next plugin gets the query. */
export function answerFromHosts({ zones, entries, ttl, hasReverse, fallthrough }: Hosts, name: string, type: string): Reply | undefined {
  const recordOf = (data: string) => ({ name: name.slice(0, -1), type, ttl, data });
  const isServed = (one: string): boolean => zones.length === 0 || zones.some((zone) => isInZone(one, zone));
  if (type === "PTR") {
    const reversed = hasReverse ? addressOfReverse(name.slice(0, -1)) : undefined;
    const found = entries.filter((entry) => entry.address === reversed && isServed(entry.name));
    return found.length === 0 ? undefined : { rcode: "NOERROR", answers: found.map((entry) => recordOf(entry.name.slice(0, -1))) };
  }
  if (!isServed(name)) return undefined;
  const addresses = entries.filter((entry) => entry.name === name).map(({ address }) => address);
  if (addresses.length === 0) return fallthrough.some((zone) => isInZone(name, zone)) ? undefined : { rcode: "SERVFAIL" };
  return { rcode: "NOERROR", answers: addresses.filter((address) => type === (address.includes(":") ? "AAAA" : "A")).map(recordOf) };
}
