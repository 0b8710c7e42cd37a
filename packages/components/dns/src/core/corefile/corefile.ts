// From the text of a Corefile to its server blocks, and to a warning for each line that has no effect. Pure.
import { type Forward, parseForward, resolvConf } from "./forward.js";
import { type Hosts, parseHosts } from "./hosts.js";
import { parseRewrite, type RewriteRule } from "./rewrite.js";
import { CorefileError, type Directive, normalizeName, parseDirectives, type Warn } from "./syntax.js";

export interface ServerBlock {
  readonly zone: string;
  readonly rewrites: readonly RewriteRule[];
  readonly hosts?: Hosts;
  readonly servesCluster: boolean;
  readonly forwards: readonly Forward[];
}

export interface Corefile {
  /** The longest zone comes first. */
  readonly blocks: readonly ServerBlock[];
  readonly warnings: readonly string[];
}

/** What the server does without a Corefile. */
export const defaultBlocks: readonly ServerBlock[] = [
  { zone: ".", rewrites: [], servesCluster: true, forwards: [{ zone: ".", except: [], servers: [resolvConf], isTCPOnly: false }] },
];

const kubernetesOptions: readonly string[] = ["pods insecure", "fallthrough in-addr.arpa ip6.arpa", "ttl 30"];

/** The lines of kubeadm's Corefile that need no action, each with the lines of its block. */
const kubeadmLines = (domain: string): ReadonlyMap<string, readonly string[]> =>
  new Map([
    ...["errors", "ready", "prometheus :9153", "loop", "reload", "loadbalance"].map((line): [string, readonly string[]] => [line, []]),
    ["health", ["lameduck 5s"]],
    [`kubernetes ${domain} in-addr.arpa ip6.arpa`, kubernetesOptions],
    ["cache 30", [`disable success ${domain}`, `disable denial ${domain}`]],
  ]);

/** Throws CorefileError. */
export function parseCorefile(text: string, domain: string): Corefile {
  const warnings: string[] = [];
  const warn: Warn = ({ line, words }, message = `"${words.join(" ")}" is not supported`) => void warnings.push(`line ${line}: ${message}`);
  const blocks: ServerBlock[] = [];
  for (const server of parseDirectives(text)) {
    if (server.words[0] === "import") warn(server);
    else if (server.block === undefined) throw new CorefileError(server.line, `expected "{" after ${server.words.join(" ")}`);
    const plugins = parsePlugins(server.block ?? [], domain, warn);
    for (const key of server.block === undefined ? [] : server.words.join(",").split(",").filter(Boolean)) {
      const name = /^(?:dns:\/\/)?([\w.-]+)(?::53)?$/.exec(key)?.[1];
      if (name === undefined) warn(server, `the server ${key} is not supported: use a domain name and port 53`);
      else if (blocks.some(({ zone }) => zone === normalizeName(name))) throw new CorefileError(server.line, `${key} is already defined`);
      else blocks.push({ zone: normalizeName(name), ...plugins });
    }
  }
  if (blocks.length === 0) throw new CorefileError(1, "there is no server block for port 53");
  return { blocks: blocks.sort((left, right) => right.zone.length - left.zone.length), warnings };
}

function warnOfOptions({ block = [] }: Directive, known: readonly string[], warn: Warn): void {
  for (const option of block) if (!known.includes(option.words.join(" "))) warn(option);
}

function parsePlugins(directives: readonly Directive[], domain: string, warn: Warn): Omit<ServerBlock, "zone"> {
  const [rewrites, forwards]: [(RewriteRule | undefined)[], (Forward | undefined)[]] = [[], []];
  let hosts: Hosts | undefined;
  for (const directive of directives) {
    const [name] = directive.words;
    const known = kubeadmLines(domain).get(directive.words.join(" "));
    if (name === "rewrite") rewrites.push(parseRewrite(directive, warn));
    else if (name === "forward") forwards.push(parseForward(directive, warn));
    else if (name === "hosts" && hosts !== undefined) throw new CorefileError(directive.line, "a server block can have only one hosts");
    else if (name === "hosts") hosts = parseHosts(directive, warn);
    else if (known !== undefined) warnOfOptions(directive, known, warn);
    else if (name === "kubernetes") {
      warn(directive, `the zones of kubernetes cannot be chosen: it serves ${domain} and reverse names`);
      warnOfOptions(directive, kubernetesOptions, warn);
    } else warn(directive);
  }
  return {
    rewrites: rewrites.filter((rule) => rule !== undefined),
    forwards: forwards.filter((forward) => forward !== undefined),
    servesCluster: directives.some(({ words }) => words[0] === "kubernetes"),
    ...(hosts && { hosts }),
  };
}
