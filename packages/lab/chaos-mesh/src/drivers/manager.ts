// Serves the webhook, installs the CRDs, and runs the controllers.
//
// Owns:  the webhook's server, the informers and the controllers; close() ends them.
// M1. CRDs that someone else installed, such as Chaos Mesh itself, are never overwritten: the manager fails instead.
import { delay, TaskGroup } from "@lenj/base";
import { EventSink, InformerFactory, isConflict, isInvalid } from "@lenj/client";
import { noQueueMetrics } from "@lenj/controller-runtime";
import { type ChaosPorts, createChaosController } from "../chaos-controller.js";
import { type Installed, installation } from "../core/installation.js";
import { chaosKinds, resourceOf } from "../core/kinds.js";
import type { ChaosObject } from "../core/status.js";
import { createScheduleController } from "../schedule-controller.js";
import { serveWebhook, type WebhookOptions } from "./webhook.js";

export type ManagerOptions = Omit<ChaosPorts, "recorder" | "queueMetrics"> & { readonly webhook: WebhookOptions };

export interface Manager {
  readonly failed: Promise<Error>;
  isReady(): boolean;
  close(): Promise<void>;
}

const retryMs = 250;

export async function startManager(options: ManagerOptions): Promise<Manager> {
  const { webhook } = options;
  const server = await serveWebhook(webhook, options.injector);
  const [events, informers, tasks] = [new EventSink(options), new InformerFactory(options), new TaskGroup()];
  const ports: ChaosPorts = { ...options, recorder: (component) => events.recorder(component), queueMetrics: () => noQueueMetrics };
  const loops = [
    ...chaosKinds.map((kind) => createChaosController(kind, informers.informer<ChaosObject>(resourceOf(kind)), ports)),
    createScheduleController(informers, ports),
  ];
  tasks.run("installation", async (signal) => {
    const clientConfig = { url: `https://${webhook.address}:${webhook.port}/validate`, caBundle: btoa(webhook.ca) };
    for (const object of installation(clientConfig)) await install(object, options, signal);
    informers.start();
    for (const loop of loops) loop.start();
  });
  return {
    failed: Promise.race([tasks, informers, ...loops].map(({ failed }) => failed)),
    isReady: () => informers.hasSynced,
    close: async () => {
      for (const part of [tasks, ...loops, informers, events]) await part.close();
      server.close().closeAllConnections();
    },
  };
}

/** Waits for the API server. */
async function install({ resource, name, body }: Installed, { client, clock, logger }: ManagerOptions, signal: AbortSignal): Promise<void> {
  for (;;) {
    try {
      await client.patch(resource, { name }, { type: "apply", body }, { fieldManager: "lenj-chaos-mesh", signal });
      return;
    } catch (error) {
      if (isConflict(error) || isInvalid(error))
        throw new Error(`Cannot install ${name}. Uninstall Chaos Mesh and its CRDs if the cluster has them. ${(error as Error).message}`);
      logger.debug("Installation failed, will retry", { name, error });
      await delay(clock, retryMs, signal);
    }
  }
}
