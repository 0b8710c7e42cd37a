// Parsers for the arguments and options of `lenj`. Each throws InvalidArgumentError with what it expects.

import type { Field } from "@lenj/experiments/file/format/index";
import {
  type HostPort,
  type NodeMount,
  nodesMax,
  type PublishedPort,
  parseSubnets,
  publishedPortOf,
  readBytes,
  readCPUs,
  readDurationMs,
} from "@lenj/lab";
import * as shared from "@lenj/lab-commands/parsers";
import { newGroupProblem, parseNodeGroup } from "@lenj/node-autoscaler/groups";
import { InvalidArgumentError } from "commander";
import { parseMountOptions } from "./lab-file/mount-options.js";

/** What a parser accepts, for the JSON Schema and the reference of lab files. */
export const valueTypes = new WeakMap<object, Pick<Field<unknown>, "expected" | "schema">>();

const nodeMemoryBytesMin = 64 * 2 ** 20;

export function parseCPUs(text: string): number {
  const cpus = readCPUs(text);
  if (cpus === undefined || cpus < 0.01) throw new InvalidArgumentError("Must be at least 10m of a CPU, such as 2, 0.5 or 500m.");
  return cpus;
}

export function parseNodeMemory(text: string): number {
  const bytes = parseBytes(text);
  if (bytes < nodeMemoryBytesMin) throw new InvalidArgumentError(`Must be at least 64Mi, but is ${bytes} bytes. Give a unit, such as 2Gi.`);
  return bytes;
}

type Parser<T> = (text: string) => T;

/** `advice` follows the message for a number above `max`. */
export function integerIn(min: number, max: number, noun = "a whole number", advice = ""): Parser<number> {
  const expected = `${noun} from ${min} to ${max}`;
  const parse = (text: string): number => {
    if (/^\d+$/.test(text) && Number(text) >= min && Number(text) <= max) return Number(text);
    throw new InvalidArgumentError(advice !== "" && Number(text) > max ? `Must be at most ${max}. ${advice}` : `Must be ${expected}.`);
  };
  valueTypes.set(parse, { expected, schema: { type: ["integer", "string"], minimum: min, maximum: max, pattern: "^[0-9]+$" } });
  return parse;
}

function choiceOf<T>(choices: readonly string[], convert: Parser<T>): Parser<T> {
  const expected = `${choices.slice(0, -1).join(", ")} or ${choices.at(-1)}`;
  const parse = (text: string): T => {
    if (!choices.includes(text)) throw new InvalidArgumentError(`Must be ${expected}.`);
    return convert(text);
  };
  valueTypes.set(parse, { expected, schema: { enum: [...choices, ...choices.map(Number).filter(Number.isInteger)] } });
  return parse;
}

export const oneOf = (...choices: string[]): Parser<string> => choiceOf(choices, String);
export const parseReplicas = choiceOf(["1", "3", "5"], Number);
export const parsePort = integerIn(1, 65_535, "a port");
export const parseNodeCount = integerIn(1, nodesMax, "a whole number", "For more nodes, use --fake-nodes.");

/** For a repeatable option. */
export const collect = (text: string, previous: readonly string[] = []): string[] => [...previous, text];

export function parseCount(text: string): number {
  if (!/^\d+$/.test(text) || Number(text) < 1) throw new InvalidArgumentError("Must be a whole number of at least 1.");
  return Number(text);
}

/** A clock rate such as `x60`. */
export function parseRate(text: string): number {
  const rate = Number(/^x(\d{1,3})$/.exec(text)?.[1]);
  if (!(rate >= 2 && rate <= 600)) throw new InvalidArgumentError("Must be from x2 to x600.");
  return rate;
}

/** "2025-03-09T04:00:00Z", in milliseconds since 1970. */
export function parseTimeMs(text: string): number {
  // RFC 3339 allows a space for the T.
  const isTime = /^\d{4}-\d\d-\d\d[T ]\d\d:\d\d(:\d\d(\.\d+)?)?(Z|[+-]\d\d:\d\d)$/.test(text);
  const timeMs = isTime ? Date.parse(text.replace(" ", "T")) : Number.NaN;
  // Date.parse takes February 30 for a day in March.
  if (!Number.isNaN(timeMs) && !new Date(text.slice(0, 10)).toISOString().startsWith(text.slice(0, 10)))
    throw new InvalidArgumentError("Must be a date that exists.");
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

export function parseSeconds(text: string): number {
  const seconds = (readDurationMs(text) ?? -1) / 1_000;
  if (!Number.isInteger(seconds) || seconds < 0)
    throw new InvalidArgumentError("Must be a duration in whole seconds, such as 10s or 1m30s.");
  return seconds;
}

/** Commander names the option in its message only for its own type of error. */
export const forCommander =
  <T>(parse: (text: string) => T) =>
  (text: string): T => {
    try {
      return parse(text);
    } catch (error) {
      throw new InvalidArgumentError((error as Error).message);
    }
  };

export const parseSubnet = forCommander(parseSubnets);
export const parseLifetime = forCommander(shared.parseLifetime);
export const parseMilliseconds = forCommander(shared.parseMilliseconds);

/** "8080:30080" or "8080:shop/web:80", collected from a repeated flag; "none" clears the list. */
export function parsePublished(text: string, previous: readonly PublishedPort[] = []): PublishedPort[] {
  if (text === "none") return [];
  const published = publishedPortOf(text);
  if (published === undefined)
    throw new InvalidArgumentError("Must be PORT:NODEPORT or PORT:[NAMESPACE/]SERVICE[:PORT], such as 8080:30080 or 8080:shop/web:80.");
  if (previous.some(({ port }) => port === published.port))
    throw new InvalidArgumentError(`Must not repeat a port: ${published.port} is published twice.`);
  return [...previous, published];
}

/** "5432" or "8125/udp", collected from a repeated flag; "none" clears the list. */
export function parseHostPorts(text: string, previous: readonly HostPort[] = []): HostPort[] {
  if (text === "none") return [];
  const [, digits, name = "tcp"] = /^(\d+)(?:\/(tcp|udp))?$/i.exec(text) ?? [];
  const [port, protocol] = [Number(digits), name.toLowerCase() as HostPort["protocol"]];
  if (!(port >= 1 && port <= 65_535)) throw new InvalidArgumentError("Must be a port from 1 to 65535, such as 5432 or 8125/udp.");
  return [...previous.filter((other) => other.port !== port || other.protocol !== protocol), { port, protocol }];
}

/** "ghcr.io" or "localhost:5000", collected from a repeated flag; "none" clears the list. */
export function parseRegistries(text: string, previous: readonly string[] = []): string[] {
  if (text === "none") return [];
  if (!/^([a-z0-9]([a-z0-9.-]*[a-z0-9])?|\[[0-9a-f:]+\])(:\d{1,5})?$/i.test(text))
    throw new InvalidArgumentError("Must be a registry's host and optional port, such as ghcr.io, docker.io or localhost:5000.");
  return [...new Set([...previous, text.toLowerCase()])];
}

/** "small,max=5,cpu=2", collected from a repeated flag; "none" clears the list. */
export function parseGroups(text: string, previous: readonly string[] = []): string[] {
  if (text === "none") return [];
  try {
    const group = parseNodeGroup(text);
    const [name, problem] = [group.name, newGroupProblem(group)];
    if (problem !== undefined) throw new Error(`node group ${name}: ${problem}`);
    const keys = text.split(",").flatMap((setting) => /^(?!taint:)([^=]+)=/.exec(setting)?.[1] ?? []);
    const repeated = keys.find((key, position) => keys.indexOf(key) < position);
    if (repeated !== undefined) throw new Error(`node group ${name}: ${repeated} is given twice`);
    if (previous.some((other) => parseNodeGroup(other).name === name)) throw new Error(`node group ${name} is given twice`);
  } catch (error) {
    throw new InvalidArgumentError((error as Error).message);
  }
  return [...previous, text];
}

/** "./data:/data:ro", collected from a repeated flag; "none" clears the list. A relative host path is resolved later. */
export function parseMounts(text: string, previous: readonly NodeMount[] = []): NodeMount[] {
  if (text === "none") return [];
  const [, hostPath, nodePath, mode] = /^([^:]+)(?::(\/[^:]+))?(?::([^:]+))?$/.exec(text) ?? [];
  try {
    if (hostPath === undefined) throw new Error("an empty part, or too many colons");
    const { isReadOnly, unsupported } = parseMountOptions(mode);
    if (unsupported.length > 0) throw new Error(`unsupported ${unsupported.join(" and ")}`);
    const mount = { hostPath, nodePath: nodePath ?? hostPath, readOnly: isReadOnly };
    const trim = (path: string): string => path.replace(/\/+$/, "");
    const hidden = previous.find((other) => trim(other.nodePath) === trim(mount.nodePath));
    if (hidden !== undefined && (trim(hidden.hostPath) !== trim(hostPath) || hidden.readOnly !== isReadOnly))
      throw new Error(`${hidden.hostPath} is mounted at ${mount.nodePath} already`);
    return [...previous, mount];
  } catch (error) {
    const form = "Must be HOST[:NODE][:ro] with an absolute path on the node, such as ./data:/data:ro";
    throw new InvalidArgumentError(`${form}: ${(error as Error).message}.`);
  }
}

export function parseBytes(text: string): number {
  const bytes = readBytes(text);
  if (bytes === undefined) throw new InvalidArgumentError("Must be a quantity of bytes, such as 512Mi, 1.5Gi or 500M.");
  return bytes;
}
