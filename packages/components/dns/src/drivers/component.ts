// The DNS server on a machine: from its flags to its parts at work.

import { readFile } from "node:fs/promises";
import { componentAgent } from "@lenj/base";
import { createApiClient, EventSink, InformerFactory, loadKubeconfig } from "@lenj/client";
import {
  type ComponentContext,
  type ComponentDefinition,
  parseBindAddress,
  type RunningComponent,
  serveHealth,
} from "@lenj/component-base";
import { Counter } from "prom-client";
import { type Answer, answerQuestion, rotateAddresses } from "../core/answers.js";
import { defaultBlocks } from "../core/corefile/corefile.js";
import type { Upstream } from "../core/corefile/forward.js";
import { rotateInMessage } from "../core/raw-message.js";
import { type Question, resolve } from "../core/resolve.js";
import type { Reply } from "../core/respond.js";
import { type DNSOptions, describeLoops, dnsFlags, parseResolvConf, parseUpstreams, validateDNSOptions } from "../options.js";
import { createClusterView, createImportView } from "./cluster-view.js";
import { followConfigMap } from "./config-map.js";
import { DNSServer, type Query } from "./dns-server.js";
import { followHostsFile } from "./hosts-file.js";
import { OutsideAnswers } from "./outside-answers.js";

async function start(options: DNSOptions, context: ComponentContext): Promise<RunningComponent> {
  const { logger, clock, random, metrics, health } = context;
  const client = await createApiClient(
    { ...(await loadKubeconfig(options.kubeconfig)), userAgent: componentAgent("lenj-dns") },
    { clock, logger },
  );
  const informers = new InformerFactory({ client, clock, random, logger });
  // Secondaries and caches compare it; it grows with every change.
  let serial = Math.floor(clock.wallMs() / 1_000);
  const onChange = (): void => {
    serial = Math.max(serial + 1, Math.floor(clock.wallMs() / 1_000));
  };
  const view = createClusterView(informers, onChange);
  const importInformers = new InformerFactory({ client, clock, random, logger });
  const imported = createImportView(view, informers, importInformers, onChange);
  const registers = [metrics];
  const requests = new Counter({
    name: "coredns_dns_requests_total",
    help: "DNS requests, by query type.",
    labelNames: ["type"],
    registers,
  });
  const responses = new Counter({
    name: "coredns_dns_responses_total",
    help: "DNS responses, by their code.",
    labelNames: ["rcode"],
    registers,
  });
  const listen = parseBindAddress(options.listenAddress) ?? { address: "0.0.0.0", port: 53 };
  const upstreams = await readUpstreams(options);
  const outside = new OutsideAnswers(upstreams, view, () => clock.monotonicMs());
  const hosts = followHostsFile(options.hostsFile, options.hosts);
  const cluster = (question: Question, importZone?: string): Answer =>
    importZone === undefined
      ? answerQuestion(question, view, options.clusterDomain, serial, hosts())
      : answerQuestion(question, imported, importZone.replace(/\.$/, ""), serial);
  const sources = { blocks: defaultBlocks, cluster };
  const events = options.configMap === "" ? undefined : new EventSink({ client, clock, random, logger });
  if (events !== undefined)
    followConfigMap(options, { informers, recorder: events.recorder("coredns"), logger }, (blocks) => {
      sources.blocks = blocks;
      if (blocks.some(({ kubernetes }) => kubernetes?.multicluster !== undefined)) importInformers.start();
      onChange();
    });

  const answer = async (query: Query): Promise<Reply | Buffer> => {
    // Before the first complete state a missing name would be a lie.
    if (!informers.hasSynced) return { rcode: "SERVFAIL" };
    const found = resolve({ name: query.name, type: query.type }, sources);
    const reply = "reply" in found ? found.reply : await outside.answer(query, found);
    // By chance: taking turns would give the same order to a client that always sends as many queries as there are addresses.
    const turn = random.below(2 ** 16);
    return Buffer.isBuffer(reply) ? rotateInMessage(reply, turn) : { ...reply, answers: rotateAddresses(reply.answers ?? [], turn) };
  };
  const server = await DNSServer.start({
    ...listen,

    answer: async (query) => {
      requests.inc({ type: query.type });
      const reply = await answer(query);
      responses.inc({ rcode: Buffer.isBuffer(reply) ? rcodeOf(reply) : reply.rcode });
      return reply;
    },
  });
  health.register("informer-sync", () => {
    if (!informers.hasSynced) throw new Error(`Not synced: ${informers.unsynced().join(", ")}`);
  }, ["readyz"]);
  const binds = [options.healthzBindAddress, options.metricsBindAddress].flatMap((text) => parseBindAddress(text) ?? []);
  const healthServers = await Promise.all(binds.map((bind) => serveHealth({ ...bind, health, metrics })));
  informers.start();
  return {
    failed: informers.failed,
    close: async () => {
      outside.close();
      await server.close();
      await Promise.all([informers.close(), importInformers.close()]);
      await events?.close();
      await client.close();
      await Promise.all(healthServers.map((one) => one.close()));
    },
  };
}

/** Throws Error where the file cannot be read or names this server itself. */
async function readUpstreams(options: DNSOptions): Promise<readonly Upstream[]> {
  if (!options.forward.startsWith("/")) return parseUpstreams(options.forward) as Upstream[];
  const upstreams = parseResolvConf(await readFile(options.forward, "utf8"));
  const [loop] = describeLoops(upstreams, options.listenAddress);
  if (loop !== undefined) throw new Error(loop);
  return upstreams;
}

/** Names of the codes that a forwarded answer may carry. Source: RFC 1035 §4.1.1. */
const rcodeNames = ["NOERROR", "FORMERR", "SERVFAIL", "NXDOMAIN", "NOTIMP", "REFUSED"];
const rcodeOf = (message: Buffer): string => rcodeNames[message.readUInt8(3) & 0xf] ?? "other";

export const component: ComponentDefinition<typeof dnsFlags> = {
  name: "lenj-dns",
  description: "Lenj DNS resolves the names of a cluster's Services and pods.",
  flags: dnsFlags,
  validate: validateDNSOptions,
  start,
};
