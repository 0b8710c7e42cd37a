// Evaluates one nftables rule for the first packet of a connection. It knows the statements that the proxy writes. Source: nft(8).
import type { Random } from "@lenj/base";
import { isInRange } from "@lenj/base";

export interface Packet {
  readonly protocol: "tcp" | "udp";
  source: string;
  destination: string;
  port: number;
  mark: number;
  /** A rule has changed its destination. */
  isTranslated?: boolean;
}

export interface RuleContext {
  readonly packet: Packet;
  readonly random: Random;
  /** The node's address on the interface through which the packet leaves. */
  readonly localAddress: string;
  readonly isFromNode: boolean;
  /** The elements of a named set or map. Those of a set have empty values. */
  elements(name: string): ReadonlyMap<string, string>;
  update(set: string, key: string): void;
}

/** Returns a verdict such as "drop" or "goto CHAIN", or whether the rule continues. */
type Statement = (context: RuleContext, ...operands: string[]) => string | boolean;
export type Rule = (context: RuleContext) => string | undefined;

const field = String.raw`(?:ip [sd]addr|meta l4proto|\w+ dport|numgen random mod \d+)`;
const key = String.raw`(${field}(?: \. ${field})*)`;
const operand = String.raw`(\{.*?\}|\S+)`;

const statements = Object.entries<Statement>({
  "ct state (\\S+)": (_, states) => states.split(",").includes("new"),
  "ct status dnat": ({ packet }) => packet.isTranslated === true,
  "fib saddr type local": ({ isFromNode }) => isFromNode,
  'iif != "lo"': ({ isFromNode }) => !isFromNode,
  "meta mark and (\\S+) == (\\S+)": ({ packet }, mask, value) => (packet.mark & Number(mask)) === Number(value),
  "meta mark set mark (x?or) (\\S+)": ({ packet }, operator, bits) => {
    packet.mark = operator === "or" ? packet.mark | Number(bits) : packet.mark ^ Number(bits);
    return true;
  },
  "update @(\\S+) \\{ ip saddr \\}": (context, set) => {
    context.update(set, context.packet.source);
    return true;
  },
  "dnat to (\\S+)": ({ packet }, target) => translate(packet, target),
  [`dnat ip addr \\. port to ${key} map ${operand}`]: (context, fields, map) => translate(context.packet, lookUp(context, fields, map)),
  "masquerade fully-random": ({ packet, localAddress }) => {
    packet.source = localAddress;
    return "accept";
  },
  [`${key} vmap ${operand}`]: (context, fields, map) => lookUp(context, fields, map) ?? false,
  [`${key} != ${operand}`]: (context, fields, set) => lookUp(context, fields, set) === undefined,
  [`${key} ${operand}`]: (context, fields, set) => lookUp(context, fields, set) !== undefined,
  "(accept|drop|return|reject|jump \\S+|goto \\S+)(?: with tcp reset)?": (_, verdict) => verdict,
}).map(([pattern, run]) => ({ pattern: new RegExp(`^${pattern}(?: |$)`), run }));

/** Throws for a statement that it does not know. */
export function compileRule(text: string): Rule {
  if (text === "") return () => undefined;
  for (const { pattern, run } of statements) {
    const [matched, ...operands] = pattern.exec(text) ?? [];
    if (matched === undefined) continue;
    const rest = compileRule(text.slice(matched.length));
    return (context) => {
      const result = run(context, ...operands);
      return result === true ? rest(context) : result || undefined;
    };
  }
  throw new Error(`Unsupported nftables statement: ${text}`);
}

/** "{ a, b }", "{ a : 1, b : 2 }", or one value. */
export const parseElements = (text: string): Map<string, string> =>
  new Map(
    text
      .replace(/^\{ | \}$/g, "")
      .split(", ")
      .map((element) => {
        const [name = "", value = ""] = element.split(" : ");
        return [name, value];
      }),
  );

function lookUp(context: RuleContext, fields: string, where: string): string | undefined {
  const elements = where.startsWith("@") ? context.elements(where.slice(1)) : parseElements(where);
  if (elements.size === 0) return undefined;
  const values = fields.split(" . ").map((name) => read(context, name));
  const value = values.join(" . ");
  if (elements.has(value) || values.length > 1) return elements.get(value);
  return [...elements].find(([interval]) => isInInterval(value, interval))?.[1];
}

function isInInterval(value: string, interval: string): boolean {
  if (interval.includes("/")) return isInRange(value, interval);
  const [first, last] = interval.split("-");
  return Number(value) >= Number(first) && Number(value) <= Number(last);
}

function read({ packet, random }: RuleContext, name: string): string | number {
  if (name === "ip saddr") return packet.source;
  if (name === "ip daddr") return packet.destination;
  if (name === "meta l4proto") return packet.protocol;
  if (name.startsWith("numgen")) return random.below(Number(name.split(" ").at(-1)));
  return name === "th dport" || name === `${packet.protocol} dport` ? packet.port : "none";
}

function translate(packet: Packet, target: string | undefined): string | false {
  if (target === undefined) return false;
  const [address = "", port] = target.split(/:| \. /);
  packet.destination = address;
  packet.port = Number(port);
  packet.isTranslated = true;
  return "accept";
}
