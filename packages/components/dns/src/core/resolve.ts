// Takes a query through the plugins of its server block, in CoreDNS' order: rewrite, hosts, kubernetes, forward.

import type { Answer } from "./answers.js";
import { type Caching, cachedSeconds, cachingOf } from "./corefile/cache.js";
import type { ServerBlock } from "./corefile/corefile.js";
import type { Forward } from "./corefile/forward.js";
import { answerFromHosts } from "./corefile/hosts.js";
import { type Kubernetes, reverseZones } from "./corefile/kubernetes.js";
import { applyRewrites } from "./corefile/rewrite.js";
import { isInZone, normalizeName } from "./corefile/syntax.js";
import type { WireRecord } from "./encode-message.js";
import { type DNSRecord, ttlSeconds } from "./records.js";
import type { Reply } from "./respond.js";

export interface Question {
  readonly name: string;
  readonly type: string;
}

export interface Sources {
  readonly blocks: readonly ServerBlock[];
  /** With `importZone`, from the ServiceImports. */
  readonly cluster: (question: Question, importZone?: string) => Answer;
}

/** Either the reply, or the question that servers outside must answer first. */
export type Resolution =
  | { readonly reply: Reply }
  | {
      readonly forward: Forward;
      readonly caching: Caching | undefined;
      readonly question: Question;
      /** Makes the reply from theirs. Absent if the query and its response pass unchanged. */
      readonly finish?: (reply: Reply) => Reply;
    };

/** Rewrites and aliases may form a loop. */
const depthMax = 8;
const missing: Answer = { rcode: "NXDOMAIN", answers: [], authorities: [], additionals: [] };
/** A closed server block still resolves it, so that a lab with such a Corefile starts. */
const apiServerName = "kubernetes.default.svc.";

export function resolve(question: Question, sources: Sources, depth = 0): Resolution {
  const asked = normalizeName(question.name);
  const block = sources.blocks.find(({ zone }) => isInZone(asked, zone));
  if (block === undefined) return { reply: { rcode: "REFUSED" } };
  if (block.isClosed === true && asked.startsWith(apiServerName)) return { reply: sources.cluster(question) };
  if (block.isClosed === true || depth > depthMax) return { reply: { rcode: "SERVFAIL", isLoop: depth > depthMax } };
  const rewrite = applyRewrites(block.rewrites, asked);
  if (rewrite === undefined) return lookUp(question, block, sources, depth);
  const revert = (records: readonly WireRecord[] = []): WireRecord[] => records.map(rewrite.revert);
  return then(lookUp({ name: rewrite.name.slice(0, -1), type: question.type }, block, sources, depth), (reply) => ({
    ...reply,
    answers: revert(reply.answers),
    authorities: revert(reply.authorities),
    additionals: revert(reply.additionals),
  }));
}

function lookUp(question: Question, block: ServerBlock, sources: Sources, depth: number): Resolution {
  const name = normalizeName(question.name);
  const caching = cachingOf(block.cache, name);
  const fixed = block.hosts && answerFromHosts(block.hosts, name, question.type);
  if (fixed !== undefined) return { reply: throughCache(fixed, caching) };
  const found = block.kubernetes && askCluster(question, block.kubernetes, sources);
  if (found !== undefined && found.outside === undefined) return { reply: throughCache(found, caching) };
  if (found?.outside !== undefined && found.answers.length > 0)
    // Whatever keeps CoreDNS from resolving the target, it responds with the alias.
    return then(resolve({ name: found.outside, type: question.type }, sources, depth + 1), (reply) =>
      reply.isLoop === true ? reply : throughCache({ rcode: "NOERROR", answers: [...found.answers, ...(reply.answers ?? [])] }, caching),
    );
  const forward = block.forwards.find(({ zone, except }) => isInZone(name, zone) && !except.some((one) => isInZone(name, one)));
  return forward === undefined ? { reply: { rcode: "SERVFAIL" } } : { forward, question, caching };
}

/** The cache plugin gives all records one time to live, also where it does not keep them. */
function throughCache(reply: Reply, caching: Caching | undefined): Reply {
  if (caching === undefined) return reply;
  const { answers = [], authorities = [], additionals = [] } = reply;
  const ttl = cachedSeconds(
    [...answers, ...authorities].map((record) => record.ttl),
    reply.rcode === "NOERROR" && answers.length > 0 ? caching.success : caching.denial,
  );
  const timed = (records: readonly WireRecord[]): WireRecord[] => records.map((record) => ({ ...record, ttl }));
  return { ...reply, answers: timed(answers), authorities: timed(authorities), additionals: timed(additionals) };
}

/** Undefined: the next plugin gets the query. */
function askCluster(
  question: Question,
  { zones, fallthrough, disabledZone, ttl, multicluster }: Kubernetes,
  sources: Sources,
): Answer | undefined {
  const name = normalizeName(question.name);
  const isIn = (some: readonly string[]): boolean => some.some((zone) => isInZone(name, zone));
  if (zones.length > 0 && isIn(reverseZones) && !isIn(zones)) return undefined;
  const isDisabled = disabledZone !== undefined && isInZone(name, disabledZone);
  const found = isDisabled
    ? missing
    : sources.cluster(
        question,
        multicluster?.find((zone) => isInZone(name, zone)),
      );
  const withTTL = (records: readonly DNSRecord[]): DNSRecord[] =>
    records.map((record) => (record.type === "SOA" ? { ...record, ttl, data: { ...record.data, minimum: ttl } } : { ...record, ttl }));
  const isMissing = found.rcode === "NXDOMAIN" && found.answers.length === 0;
  if (isMissing && isIn(fallthrough)) return undefined;
  if (isMissing && isIn(zones) && found.outside !== undefined) return missing;
  if (ttl === ttlSeconds) return found;
  return { ...found, answers: withTTL(found.answers), authorities: withTTL(found.authorities), additionals: withTTL(found.additionals) };
}

function then(resolution: Resolution, change: (reply: Reply) => Reply): Resolution {
  if ("reply" in resolution) return { reply: change(resolution.reply) };
  return { ...resolution, finish: (reply) => change(resolution.finish?.(reply) ?? reply) };
}
