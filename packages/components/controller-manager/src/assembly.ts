// Puts the controllers together on a client and a clock: no sockets, no files, no election.
//
// Owns:  informers, identities and controllers; close() ends them, work first.
// Not:   the client (its maker closes it), who leads (see main.ts).
import { type Clock, type Logger, type Random, TaskGroup, whenAborted } from "@lenj/base";
import type { FailingReconcile, JournalReader } from "@lenj/base/journal";
import { type ApiClient, type DiscoveryClient, InformerFactory, limitRate } from "@lenj/client";
import { defaultEmulation } from "@lenj/component-base/emulation";
import type { QueueMetrics } from "@lenj/controller-runtime";
import type { Registry } from "prom-client";
import type { ControllerManagerConfig } from "./config.js";
import type { Controller, ControllerContext, Notary, VolumeFolders } from "./controller-context.js";
import { createControllers } from "./controller-registry.js";
import { failureJournal } from "./failure-journal.js";
import { Identities } from "./identity/identities.js";
import { CatalogSource } from "./observe/catalog-source.js";

export { type ControllerManagerConfig, defaultConfig } from "./config.js";
export type { Notary, VolumeFolders } from "./controller-context.js";
export { fakeVolumes } from "./fake-volumes.js";

export interface ControllerManagerPorts {
  readonly client: ApiClient;
  /** The client of a service account in kube-system, for the controllers that work under its name. Absent: all work under that of `client`. */
  readonly clientOf?: ((account: string) => ApiClient) | undefined;
  readonly discovery: Pick<DiscoveryClient, "discover">;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly queueMetrics: (name: string) => QueueMetrics;
  /** Absent: the default release and its gates. */
  readonly emulation?: ControllerContext["emulation"] | undefined;
  readonly timeZone?: ControllerContext["timeZone"];
  /** Absent: jobs are not counted. */
  readonly metrics?: Registry;
  /** Where provisioned volumes are; without them claims wait for volumes that somebody else makes. */
  readonly volumeFolders?: VolumeFolders | undefined;
  readonly localPaths?: ControllerContext["localPaths"];
  /** In place of real cryptography, which works on other threads and in the machine's time. */
  readonly notary?: Notary | undefined;
  readonly external?: ControllerContext["external"];
}

export interface ControllerManager {
  /** Resolves when it cannot go on. */
  readonly failed: Promise<Error>;
  /** Begins to watch and to act. Call once. */
  start(): void;
  close(): Promise<void>;
}

/** `selection`: as --controllers has it. */
export function createControllerManager(
  ports: ControllerManagerPorts,
  config: ControllerManagerConfig,
  selection: readonly string[] = ["*"],
): ControllerManager & { readonly journal: JournalReader<FailingReconcile>; unsynced(): readonly string[] } {
  const { client, clientOf, discovery, clock, random, logger, queueMetrics, metrics, volumeFolders, notary } = ports;
  const informers = new InformerFactory({ client: limitRate(client, config.requestRate, clock), clock, random, logger });
  const identities = new Identities({ clock, random, logger }, client, clientOf);
  const context: Omit<ControllerContext, "client" | "recorder"> = {
    informers,
    catalog: new CatalogSource(discovery, clock),
    clock,
    random,
    logger,
    config,
    emulation: ports.emulation ?? defaultEmulation,
    timeZone: ports.timeZone,
    queueMetrics,
    metrics,
    volumeFolders,
    localPaths: ports.localPaths,
    notary,
    external: ports.external,
  };
  const watchdogs = new TaskGroup();
  let controllers: readonly Controller[] = [];
  return {
    failed: Promise.race([watchdogs.failed, informers.failed]),
    journal: failureJournal(() => controllers, clock),
    unsynced: () => informers.unsynced(),
    start: () => {
      controllers = createControllers((account, rate) => ({ ...context, ...identities.of(account, rate) }), selection);
      informers.start();
      for (const controller of controllers) controller.start();
      for (const { failed } of controllers) watchdogs.run("controller watchdog", (signal) => failureOf(failed, signal));
      logger.info("Started controllers", { controllers: controllers.map((controller) => controller.name) });
    },
    close: async () => {
      await Promise.all(controllers.map((controller) => controller.close()));
      await informers.close();
      await watchdogs.close();
      await identities.close();
    },
  };
}

/** Rejects when the controller fails; ends quietly with the signal. */
async function failureOf(failed: Promise<Error>, signal: AbortSignal): Promise<void> {
  const error = await Promise.race([failed, whenAborted(signal)]);
  if (error !== undefined) throw error;
}
