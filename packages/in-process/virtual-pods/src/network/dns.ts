// A container's stub resolver. Source: resolv.conf(5), hosts(5).
import { type Clock, delay, Notifier, parseIP } from "@lenj/base";
import { findDNSFault, randomAddress } from "@lenj/faults/effects/dns";
import type { FileSystem } from "@lenj/shell/process";
import { type DNSReply, NetworkError } from "./messages.js";
import type { NetworkNamespace } from "./network.js";

/** A process that uses the network. */
export interface Client {
  readonly namespace: NetworkNamespace;
  readonly clock: Clock;
  readonly files: FileSystem;
}

export interface ResolverConfig {
  readonly servers: readonly string[];
  readonly searches: readonly string[];
  readonly ndots: number;
  readonly timeoutMs: number;
  readonly attempts: number;
}

const wordsOf = (files: FileSystem, path: string): string[][] =>
  (files.typeOf(path) === "file" ? files.read(path) : "").split("\n").map((line) => line.replace(/#.*/, "").trim().split(/\s+/));

export function readResolverConfig(files: FileSystem): ResolverConfig {
  const lines = wordsOf(files, "/etc/resolv.conf");
  const values = (keyword: string): string[] => lines.flatMap(([first, ...rest]) => (first === keyword ? rest : []));
  const option = (name: string, byDefault: number, max: number): number =>
    Math.min(Number(new RegExp(`\\b${name}:(\\d+)`).exec(values("options").join(" "))?.[1] ?? byDefault), max);
  const servers = values("nameserver");
  return {
    servers: servers.length === 0 ? ["127.0.0.1"] : servers,
    searches: values("search"),
    ndots: option("ndots", 1, 15),
    timeoutMs: (option("timeout", 5, 30) || 1) * 1000,
    attempts: option("attempts", 2, 5),
  };
}

/** Like getaddrinfo. */
export async function resolveHost(client: Client, name: string, signal: AbortSignal): Promise<string> {
  if (parseIP(name) !== undefined) return name;
  const [known] = wordsOf(client.files, "/etc/hosts").find((words) => !words[0]?.includes(":") && words.includes(name, 1)) ?? [];
  if (known !== undefined) return known;
  const reply = await search(client, readResolverConfig(client.files), { name, type: "A" }, signal);
  for (const record of reply?.answers ?? []) if (record.type === "A") return record.data;
  throw new NetworkError(reply === undefined || reply.rcode === "SERVFAIL" ? "EAI_AGAIN" : "ENOTFOUND", name);
}

interface Question {
  readonly name: string;
  readonly type: string;
}

/** Tries the search domains. Undefined: no server responds. */
export async function search(
  client: Client,
  config: ResolverConfig,
  { name, type }: Question,
  signal: AbortSignal,
): Promise<DNSReply | undefined> {
  const qualified = config.searches.map((domain) => `${name}.${domain}`);
  const relative = name.split(".").length > config.ndots ? [name, ...qualified] : [...qualified, name];
  let rcode = "NXDOMAIN";
  for (const candidate of name.endsWith(".") ? [name.slice(0, -1)] : relative) {
    let reply: DNSReply | undefined;
    for (let attempt = 0; attempt < config.attempts; attempt++)
      for (const server of config.servers) reply ??= await query(client, server, { name: candidate, type }, config.timeoutMs, signal);
    if (reply === undefined || reply.answers.some((record) => record.type === type)) return reply;
    if (reply.rcode !== "NXDOMAIN") rcode = reply.rcode;
  }
  return { rcode, answers: [] };
}

async function query(
  { namespace, clock }: Client,
  server: string,
  question: Question,
  timeoutMs: number,
  signal: AbortSignal,
): Promise<DNSReply | undefined> {
  const { network } = namespace.host;
  const fault = findDNSFault(
    [...namespace.faults].filter((one) => one.type === "dns-fault"),
    question.name,
  );
  if (fault !== undefined && (fault.answer !== "random" || question.type === "A")) {
    await delay(clock, fault.answer === "timeout" ? timeoutMs : 1, signal);
    if (fault.answer === "timeout") return undefined;
    if (fault.answer !== "random") return { rcode: fault.answer === "nxdomain" ? "NXDOMAIN" : "SERVFAIL", answers: [] };
    return { rcode: "NOERROR", answers: [{ name: question.name, type: "A", ttl: 0, data: randomAddress("A", network.random) }] };
  }
  const route = network.route(namespace, { protocol: "udp", destination: server, port: 53 });
  const arrived = new Notifier();
  let received: DNSReply | undefined;
  const onReply = (reply?: DNSReply): void => {
    received = reply;
    arrived.notify();
  };
  const roundTripMs = route === undefined ? Infinity : network.delayMs(route, "request") + network.delayMs(route, "reply");
  if (route !== undefined && roundTripMs < timeoutMs)
    clock.after(roundTripMs, () => {
      const { error, received, server } = route;
      // An ICMP error ends the wait early.
      if (error !== undefined || received.port !== 53 || server.dnsServer === undefined) onReply();
      else server.dnsServer(question, onReply);
    });
  await arrived.wait(clock, timeoutMs, signal);
  signal.throwIfAborted();
  return received;
}
