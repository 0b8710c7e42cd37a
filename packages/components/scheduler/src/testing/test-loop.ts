// The scheduling loop on an API server of the same process, under a manual clock.

import { TestServer } from "@lenj/apiserver/testing";
import { SeededRandom, silentLogger } from "@lenj/base";
import { ManualClock } from "@lenj/base/testing";
import { InformerFactory, resources } from "@lenj/client";
import { FaultyClient, settle } from "@lenj/client/testing";
import type { Emulation } from "@lenj/component-base/emulation";
import type { corev1 } from "@lenj/proto/k8s";
import type { Plugin } from "@lenj/scheduler-framework";
import type { Profile } from "@lenj/scheduler-framework/config";
import { defaultPlugins } from "@lenj/scheduler-framework/plugins";
import { Registry } from "prom-client";
import type { Extender } from "../scheduling/extender.js";
import { SchedulingLoop } from "../scheduling/scheduling-loop.js";

export interface TestLoop {
  readonly client: TestServer;
  readonly link: FaultyClient;
  /** Such as "Scheduled web". */
  readonly events: string[];
  /** The messages of the events. */
  readonly notes: string[];
  /** The node of each decision so far. */
  readonly chosen: string[];
  pass(ms: number): Promise<void>;
  close(): Promise<void>;
  read(name: string): corev1.Pod | undefined;
}

export async function start(
  nodes: readonly string[],
  extenders: readonly Extender[] = [],
  more: readonly Profile[] = [],
  emulation?: Emulation,
): Promise<TestLoop> {
  const clock = new ManualClock();
  const client = await TestServer.start({ clock });
  const random = new SeededRandom(1);
  const informers = new InformerFactory({ client, clock, random, freeze: true });
  const [events, notes]: [string[], string[]] = [[], []];
  for (const name of nodes)
    await client.seed(resources.nodes, {
      metadata: { name },
      status: { allocatable: { cpu: "1", memory: "1Gi", pods: "10", "example.com/snow": "1" } },
    } as corev1.Node);
  const chosen: string[] = [];
  const witness: Plugin = { name: "Witness", weight: 0, wakesOn: {}, prepare: (_pod, { name }) => void chosen.push(name) };
  const link = new FaultyClient(client, { clock });
  const loop = new SchedulingLoop({
    client: link,
    informers,
    clock,
    random,
    logger: silentLogger,
    metrics: new Registry(),
    recordEvent: ({ metadata }, reason, note) => {
      events.push(`${reason} ${metadata?.name}`);
      notes.push(note);
    },
    profiles: [{ schedulerName: "default-scheduler", plugins: [...defaultPlugins, witness], isPreempting: true }, ...more],
    initialBackoffMs: 1_000,
    maxBackoffMs: 10_000,
    extenders,
    emulation,
  });
  informers.start();
  const stop = new AbortController();
  const ended = loop.run(stop.signal).catch(() => undefined);
  const pass = async (ms: number): Promise<void> => {
    await settle(40);
    clock.advance(ms);
    await settle(40);
  };
  const close = async (): Promise<void> => {
    stop.abort();
    await ended;
    await informers.close();
    await client.close();
  };
  const read = (name: string): corev1.Pod | undefined =>
    client.objects<corev1.Pod>(resources.pods).find(({ metadata }) => metadata?.name === name);
  return { client, link, events, notes, chosen, pass, close, read };
}

export const pod = (name: string, priority: number, cpu = "800m", spec: Partial<corev1.PodSpec> = {}): corev1.Pod => ({
  metadata: { name, namespace: "shop" },
  spec: { priority, containers: [{ name: "c", resources: { requests: { cpu } } }], ...spec },
  status: { phase: "Pending" },
});
