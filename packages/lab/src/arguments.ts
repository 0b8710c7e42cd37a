// What the `lenj` command's arguments mean.
import { parseNodeGroup } from "@lenj/node-autoscaler/groups";
import { InvalidArgumentError } from "commander";
import { parseSignedDuration } from "./core/experiment/field-reader.js";
import { type PublishedPort, publishedPortOf } from "./core/published-port.js";

export function parsePretendNodes(text: string): number {
  if (!/^\d{1,4}$/.test(text) || Number(text) > 1_000) throw new InvalidArgumentError("Must be a whole number from 0 to 1000.");
  return Number(text);
}

export function parseCount(text: string): number {
  if (!/^\d+$/.test(text) || Number(text) < 1) throw new InvalidArgumentError("Must be a whole number of at least 1.");
  return Number(text);
}

export function parseAPIServers(text: string): number {
  if (!/^[1-5]$/.test(text)) throw new InvalidArgumentError("Must be a whole number from 1 to 5.");
  return Number(text);
}

export function parseDNSReplicas(text: string): number {
  if (!/^[1-3]$/.test(text)) throw new InvalidArgumentError("Must be a whole number from 1 to 3.");
  return Number(text);
}

export function parseReplicas(text: string): number {
  if (!["1", "3", "5"].includes(text)) throw new InvalidArgumentError("Must be 1, 3 or 5.");
  return Number(text);
}

/** Of `x60`. */
export function parseRate(text: string): number {
  const rate = Number(/^x(\d{1,3})$/.exec(text)?.[1]);
  if (!(rate >= 2 && rate <= 600)) throw new InvalidArgumentError("Must be from x2 to x600.");
  return rate;
}

/** "2025-03-09T04:00:00Z", in milliseconds since 1970. */
export function parseTimeMs(text: string): number {
  const timeMs = /^\d{4}-\d\d-\d\dT\d\d:\d\d(:\d\d)?(Z|[+-]\d\d:\d\d)$/.test(text) ? Date.parse(text) : Number.NaN;
  if (Number.isNaN(timeMs))
    throw new InvalidArgumentError("Must be a time with its zone, such as 2025-03-09T04:00:00Z or 2025-03-30T01:30+01:00.");
  return timeMs;
}

export type IPFamily = "ipv4" | "ipv6";

/** "ipv4" or "ipv4,ipv6": hosts of a lab always have IPv4 addresses. */
export function parseIPFamilies(text: string): IPFamily[] {
  if (text !== "ipv4" && text !== "ipv4,ipv6") throw new InvalidArgumentError("Must be ipv4 or ipv4,ipv6.");
  return text.split(",") as IPFamily[];
}

export function parseRuntime(text: string): string {
  if (text !== "embedded" && text !== "containerd") throw new InvalidArgumentError("Must be embedded or containerd.");
  return text;
}

export function parseSeconds(text: string): number {
  const match = /^(\d+)(s|m|h)$/.exec(text);
  if (match === null) throw new InvalidArgumentError("Must be a duration in whole seconds, such as 10s or 5m.");
  return Number(match[1]) * { s: 1, m: 60, h: 3_600 }[match[2] as "s"];
}

/** In milliseconds. */
export function parseMilliseconds(text: string): number {
  const match = /^(\d+(?:\.\d+)?)(ms|s|m|h)$/.exec(text);
  if (match === null) throw new InvalidArgumentError("Must be a duration, such as 500ms, 10s or 5m.");
  return Number(match[1]) * { ms: 1, s: 1_000, m: 60_000, h: 3_600_000 }[match[2] as "ms"];
}

/** In milliseconds; `-5m` is behind. */
export function parseSkew(text: string): number {
  const skewMs = parseSignedDuration(text);
  if (skewMs === undefined) throw new InvalidArgumentError("Must be a duration, such as 30s or -5m.");
  return skewMs;
}

export function parsePercent(text: string): number {
  const match = /^(\d+(?:\.\d+)?)%?$/.exec(text);
  if (match === null || Number(match[1]) > 100) throw new InvalidArgumentError("Must be a percentage, such as 5%.");
  return Number(match[1]);
}

/** In bits a second. */
export function parseBits(text: string): number {
  const match = /^(\d+)([kmg]?)bit$/i.exec(text);
  if (match === null || Number(match[1]) === 0) throw new InvalidArgumentError("Must be a rate, such as 500kbit or 10mbit.");
  return Number(match[1]) * { "": 1, k: 1e3, m: 1e6, g: 1e9 }[(match[2] as string).toLowerCase() as "k"];
}

/** "8080:30080" or "8080:shop/web:80", gathered from each time that the flag is given. */
export function parsePublished(text: string, previous: readonly PublishedPort[] = []): PublishedPort[] {
  const published = publishedPortOf(text);
  if (published === undefined)
    throw new InvalidArgumentError("Must be PORT:NODEPORT or PORT:[NAMESPACE/]SERVICE[:PORT], such as 8080:30080 or 8080:shop/web:80.");
  return [...previous, published];
}

/** "small,max=5,cpu=2", gathered; "none" ends them. */
export function parseGroups(text: string, previous: readonly string[] = []): string[] {
  if (text === "none") return [];
  try {
    const { name } = parseNodeGroup(text);
    if (previous.some((other) => parseNodeGroup(other).name === name)) throw new Error(`node group ${name} is given twice`);
  } catch (error) {
    throw new InvalidArgumentError((error as Error).message);
  }
  return [...previous, text];
}

export function parseBytes(text: string): number {
  const match = /^(\d+)(Ki|Mi|Gi|k|M|G)?$/.exec(text);
  if (match === null) throw new InvalidArgumentError("Must be bytes, such as 536870912, 512Mi or 2Gi.");
  const factors: Readonly<Record<string, number>> = { Ki: 2 ** 10, Mi: 2 ** 20, Gi: 2 ** 30, k: 1e3, M: 1e6, G: 1e9 };
  return Number(match[1]) * (match[2] === undefined ? 1 : (factors[match[2]] ?? 1));
}
