// What the cluster's DNS answers to one question. Pure.
//
// A1. A name that exists without a record of the asked type is NOERROR with the zone's SOA; one that does not exist, NXDOMAIN with it.
// A2. Names compare without regard to case; answers carry the name as it was asked.
// A3. An alias is followed here for addresses, since stub resolvers do not ask again. Where it leaves the cluster the answer says where to go on.
//     As in CoreDNS, an alias that leads to no address inside the cluster is a name without records.
import { type ClusterView, type Found, findInZone, findReverse } from "./cluster-names.js";
import { type DNSRecord, type SOA, ttlSeconds } from "./records.js";

export interface Answer {
  readonly rcode: "NOERROR" | "NXDOMAIN" | "REFUSED";
  readonly answers: readonly DNSRecord[];
  readonly authorities: readonly DNSRecord[];
  readonly additionals: readonly DNSRecord[];
  /** The asked name, or the one that the last alias points at, when only servers outside the cluster can know it. */
  readonly outside?: string;
}

/** Aliases that are followed for one question. */
const aliasesMax = 8;

/** `domain` without dots at its ends: "cluster.local". `hosts`: further names, each with its IPv4 address. */
export function answerQuestion(
  question: { name: string; type: string },
  view: ClusterView,
  domain: string,
  serial: number,
  hosts?: ReadonlyMap<string, string>,
): Answer {
  const soa: DNSRecord = { name: domain, ttl: ttlSeconds, type: "SOA", data: soaOf(domain, serial) };
  const aliases: DNSRecord[] = [];
  const noRecords: Answer = { rcode: "NOERROR", answers: [], authorities: [soa], additionals: [] };
  const wantsAddress = question.type === "A" || question.type === "AAAA";
  const seen = new Set<string>();
  let asked = question.name;
  for (;;) {
    const name = asked.toLowerCase().replace(/\.$/, "");
    const isInZone = name === domain || name.endsWith(`.${domain}`);
    if (isInZone && /^[AI]XFR$/.test(question.type)) return { ...noRecords, rcode: "REFUSED", authorities: [] };
    // CoreDNS does not check whether such a name exists.
    if (isInZone && question.type === "SOA" && name !== domain) return noRecords;
    const fixed = hosts && findFixed(name, hosts);
    const found: Found =
      fixed === undefined ? lookUp(name, question.type, isInZone, view, domain) : { records: [{ type: "A", data: fixed }] };
    if (found === undefined && !isInZone)
      return { rcode: "NXDOMAIN", answers: aliases, authorities: [], additionals: [], outside: asked.replace(/\.$/, "") };
    if (found === undefined) return aliases.length > 0 ? noRecords : { ...noRecords, rcode: "NXDOMAIN" };
    const records: DNSRecord[] =
      name === domain && question.type === "SOA"
        ? [{ ...soa, name: asked }]
        : found.records
            .filter((record) => record.type === question.type || (record.type === "CNAME" && wantsAddress))
            .map((record) => ({ ...record, name: asked, ttl: ttlSeconds }));
    const [alias] = records;
    if (alias?.type === "CNAME" && wantsAddress) {
      seen.add(name);
      aliases.push(alias);
      if (seen.has(alias.data) || aliases.length === aliasesMax) return noRecords;
      asked = alias.data;
      continue;
    }
    if (records.length === 0 && fixed === undefined) return noRecords;
    return {
      rcode: "NOERROR",
      answers: [...aliases, ...records],
      authorities: [],
      additionals: records.some(({ type }) => type === "SRV" || type === "NS") ? (found.additionals ?? []) : [],
    };
  }
}

/** A key such as "*-control-plane" matches all names with that suffix. An exact key wins, then the first pattern. */
function findFixed(name: string, hosts: ReadonlyMap<string, string>): string | undefined {
  if (hosts.has(name)) return hosts.get(name);
  return [...hosts].find(([key]) => key.startsWith("*") && name.endsWith(key.slice(1)))?.[1];
}

function lookUp(name: string, type: string, isInZone: boolean, view: ClusterView, domain: string): Found {
  if (!isInZone) return type === "PTR" && /\.(in-addr|ip6)\.arpa$/.test(name) ? findReverse(name, view, domain) : undefined;
  if (type === "TXT" && name === `dns-version.${domain}`) return { records: [{ type: "TXT", data: "1.1.0" }] };
  const found = findInZone(name === domain ? [] : name.slice(0, -domain.length - 1).split("."), view, domain);
  // For TXT, a name exists only if it leads to an address.
  return type === "TXT" && !found?.records.some((record) => record.type !== "NS") ? undefined : found;
}

function soaOf(domain: string, serial: number): SOA {
  return {
    mname: `ns.dns.${domain}`,
    rname: `hostmaster.${domain}`,
    serial,
    refresh: 7_200,
    retry: 1_800,
    expire: 86_400,
    minimum: ttlSeconds,
  };
}

/** Addresses in another order at each turn: most clients take the first, and every endpoint is to get its share. */
export function rotateAddresses<T extends { readonly type: string }>(answers: readonly T[], turn: number): readonly T[] {
  const first = answers.findIndex((record) => record.type === "A" || record.type === "AAAA");
  if (first < 0) return answers;
  const [aliases, addresses] = [answers.slice(0, first), answers.slice(first)];
  const start = turn % addresses.length;
  return [...aliases, ...addresses.slice(start), ...addresses.slice(0, start)];
}
