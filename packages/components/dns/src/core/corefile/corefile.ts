// From the text of a Corefile to its server blocks. Pure.
//
// B1. A line that changes responses and is not supported closes its server block.
import { ttlSeconds } from "../records.js";
import { type Cache, cacheOf, parseCache } from "./cache.js";
import { type Forward, parseForward, resolvConf } from "./forward.js";
import { type Hosts, parseHosts } from "./hosts.js";
import { type Kubernetes, parseKubernetes } from "./kubernetes.js";
import { parseRewrite, type RewriteRule } from "./rewrite.js";
import { CorefileError, type Directive, normalizeName, parseDirectives, type Refuse } from "./syntax.js";

export interface ServerBlock {
  readonly zone: string;
  readonly rewrites: readonly RewriteRule[];
  readonly hosts?: Hosts;
  readonly kubernetes?: Kubernetes;
  readonly forwards: readonly Forward[];
  readonly cache?: Cache | undefined;
  /** B1: its queries fail. */
  readonly isClosed?: boolean;
}

export interface Corefile {
  /** The longest zone comes first. */
  readonly blocks: readonly ServerBlock[];
  /** One for each line that is not supported. */
  readonly refused: readonly string[];
}

const defaultBlock: ServerBlock = {
  zone: ".",
  rewrites: [],
  cache: cacheOf(ttlSeconds),
  kubernetes: { zones: [], fallthrough: [], ttl: ttlSeconds },
  forwards: [{ zone: ".", except: [], servers: [resolvConf], isTCPOnly: false }],
};

/** What the server does without a Corefile. */
export const defaultBlocks: readonly ServerBlock[] = [defaultBlock];
/** What it does with only an invalid one, with which CoreDNS does not start. */
export const closedBlocks: readonly ServerBlock[] = [{ ...defaultBlock, isClosed: true }];

/** Plugins for diagnostics, and those that do what the server does anyway. */
const harmlessPlugins = /^((log|errors|debug|health|ready|prometheus|pprof|trace|dnstap|loop|reload)( .*)?|loadbalance( round_robin)?)$/;

/** Throws CorefileError. */
export function parseCorefile(text: string, domain: string): Corefile {
  const refused: string[] = [];
  const refuse: Refuse = ({ line, words }, message = `"${words.join(" ")}" is not supported`) =>
    void refused.push(`line ${line}: ${message}`);
  const blocks: ServerBlock[] = [];
  const directives = parseDirectives(text);
  // An imported file may define any zone.
  const imports = directives.filter(({ words }) => words[0] === "import");
  for (const directive of imports) refuse(directive);
  for (const server of directives.filter((directive) => !imports.includes(directive))) {
    if (server.block === undefined) throw new CorefileError(server.line, `expected "{" after ${server.words.join(" ")}`);
    const zones = server.words
      .join(",")
      .split(",")
      .filter(Boolean)
      .flatMap((key) => {
        const name = /^(?:dns:\/\/)?([\w.-]+)(?::53)?$/.exec(key)?.[1];
        if (name === undefined) refuse(server, `the server ${key} is not supported: use a domain name and port 53`);
        return name === undefined ? [] : normalizeName(name);
      });
    const before = refused.length;
    const plugins = parsePlugins(server.block, domain, zones, refuse);
    for (const zone of zones) {
      if (blocks.some((other) => other.zone === zone)) throw new CorefileError(server.line, `${zone} is already defined`);
      blocks.push({ zone, ...plugins, isClosed: imports.length > 0 || refused.length > before });
    }
  }
  if (blocks.length === 0) throw new CorefileError(1, "there is no server block for port 53");
  return { blocks: blocks.sort((left, right) => right.zone.length - left.zone.length), refused };
}

function parsePlugins(
  directives: readonly Directive[],
  domain: string,
  zones: readonly string[],
  refuse: Refuse,
): Omit<ServerBlock, "zone"> {
  const [rewrites, forwards]: [(RewriteRule | undefined)[], (Forward | undefined)[]] = [[], []];
  let hosts: Hosts | undefined;
  let cache: Cache | undefined;
  let kubernetes: Kubernetes | undefined;
  for (const directive of directives) {
    const [name] = directive.words;
    if (name === "rewrite") rewrites.push(parseRewrite(directive, refuse));
    else if (name === "forward") forwards.push(parseForward(directive, refuse));
    else if (
      (name === "hosts" && hosts !== undefined) ||
      (name === "kubernetes" && kubernetes !== undefined) ||
      (name === "cache" && cache !== undefined)
    )
      throw new CorefileError(directive.line, `a server block can have only one ${name}`);
    else if (name === "hosts") hosts = parseHosts(directive, refuse);
    else if (name === "kubernetes") kubernetes = parseKubernetes(directive, domain, zones, refuse);
    else if (name === "cache") cache = parseCache(directive, refuse);
    else if (!harmlessPlugins.test(directive.words.join(" "))) refuse(directive);
  }
  return {
    rewrites: rewrites.filter((rule) => rule !== undefined),
    forwards: forwards.filter((forward) => forward !== undefined),
    cache,
    ...(kubernetes && { kubernetes }),
    ...(hosts && { hosts }),
  };
}
