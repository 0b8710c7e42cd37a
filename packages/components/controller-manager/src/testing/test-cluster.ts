// Controllers on a real api-server of the same process, under a manual clock: what unit tests of whole controllers stand on.
//
// C1. Each controller works under its own service account and has the rights that a new cluster gives it, and no others. close() rejects
//     if one asked for more.
import { TestServer } from "@lenj/apiserver/testing";
import { kubernetesRelease, type Logger, SeededRandom, silentLogger } from "@lenj/base";
import { ManualClock } from "@lenj/base/testing";
import { type ApiClient, type Discovery, InformerFactory } from "@lenj/client";
import { settle } from "@lenj/client/testing";
import { noQueueMetrics } from "@lenj/controller-runtime";
import type { Registry } from "prom-client";
import { type ControllerManagerConfig, defaultConfig } from "../config.js";
import type { Controller, ControllerContext, ControllerFactory, Notary, VolumeFolders } from "../controller-context.js";
import { accountOf } from "../controller-registry.js";
import { Identities } from "../identity/identities.js";
import { CatalogSource } from "../observe/catalog-source.js";
import { testResources } from "./test-resources.js";

export interface TestCluster {
  readonly clock: ManualClock;
  readonly client: TestServer;
  readonly context: ControllerContext;
  /** Lets everything happen that is due within `ms`. */
  pass(ms?: number): Promise<void>;
  /** What the controllers wrote since the last look, such as "create pods/web-0"; neither status nor events. */
  writes(): string[];
  close(): Promise<void>;
}

export interface TestClusterOptions {
  readonly controllers: readonly ControllerFactory[];
  readonly config?: Partial<ControllerManagerConfig>;
  readonly release?: string;
  readonly gates?: ControllerContext["emulation"]["gates"];
  readonly timeZone?: string;
  readonly logger?: Logger;
  readonly volumeFolders?: VolumeFolders;
  readonly localPaths?: ControllerContext["localPaths"];
  readonly notary?: Notary;
  readonly metrics?: Registry;
  /** What the api-server says it serves, each time it is asked. */
  readonly discover?: () => Discovery;
  /** What each identity of the controllers sees in place of its client, such as one with faults. */
  readonly between?: (client: ApiClient, clock: ManualClock, user: string) => ApiClient;
  /** Runs before the controllers start. */
  readonly seed?: (client: TestServer) => Promise<unknown>;
}

const reads: ReadonlySet<string> = new Set(["get", "list", "watch"]);

export async function startTestCluster(
  options: TestClusterOptions,
): Promise<TestCluster & { readonly controllers: readonly Controller[] }> {
  const clock = new ManualClock();
  const client = await TestServer.start({ clock });
  await options.seed?.(client);
  const random = new SeededRandom(42);
  const logger = options.logger ?? silentLogger;
  const clientOf = (user: string): ApiClient => {
    const plain = client.clientOf({ name: user });
    return options.between?.(plain, clock, user) ?? plain;
  };
  const own = clientOf("system:kube-controller-manager");
  const informers = new InformerFactory({ client: own, clock, random, logger, freeze: true });
  const identities = new Identities({ clock, random, logger }, own, (account) => clientOf(`system:serviceaccount:kube-system:${account}`));
  const common: Omit<ControllerContext, "client" | "recorder"> = {
    informers,
    catalog: new CatalogSource({ discover: async () => (options.discover ?? (() => testResources))() }, clock),
    clock,
    random,
    logger,
    config: { ...defaultConfig, ...options.config },
    emulation: { release: options.release ?? kubernetesRelease, gates: options.gates ?? {} },
    timeZone: options.timeZone,
    queueMetrics: () => noQueueMetrics,
    volumeFolders: options.volumeFolders,
    localPaths: options.localPaths,
    notary: options.notary,
    metrics: options.metrics,
  };
  const contextOf = (create: ControllerFactory): ControllerContext => ({ ...common, ...identities.of(accountOf(create)) });
  const context = contextOf(options.controllers[0] as ControllerFactory);
  const controllers: Controller[] = options.controllers.map((create) => create(contextOf(create)));
  informers.start();
  for (const controller of controllers) controller.start();
  const pass = async (ms = 0): Promise<void> => {
    const targetMs = clock.monotonicMs() + ms;
    await settle(20);
    for (let dueMs = clock.nextDueInMs(); dueMs !== undefined && clock.monotonicMs() + dueMs <= targetMs; dueMs = clock.nextDueInMs()) {
      clock.advance(dueMs);
      await settle(20);
    }
    clock.advance(targetMs - clock.monotonicMs());
    await settle(20);
  };
  const close = async (): Promise<void> => {
    await Promise.all(controllers.map((controller) => controller.close()));
    await identities.close();
    await informers.close();
    await client.close();
    // C1.
    if (client.refusals.length > 0) throw new Error([...new Set(client.refusals)].join("\n"));
  };
  let seen = 0;
  const writes = (): string[] => {
    const calls = client.calls.slice(seen);
    seen = client.calls.length;
    return calls
      .filter(({ verb, resource, subresource }) => !reads.has(verb) && resource !== "events" && subresource === undefined)
      .map(({ verb, resource, name, object }) => `${verb} ${resource}/${name ?? object?.metadata?.generateName ?? ""}`);
  };
  await pass();
  return { clock, client, context, controllers, pass, writes, close };
}
