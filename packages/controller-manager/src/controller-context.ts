// What every controller is given, and what it gives back.
import type { Clock, Logger, Random } from "@lenj/base";
import type { ApiClient, EventRecorder, InformerFactory } from "@lenj/client";
import type { QueueMetrics } from "@lenj/controller-runtime";
import type { Registry } from "prom-client";
import type { ControllerManagerConfig } from "./config.js";
import type { Notary } from "./controllers/certificates/controllers.js";
import type { VolumeFolders } from "./controllers/volume-folders/controller.js";
import type { CatalogSource } from "./observe/catalog-source.js";

export interface ControllerContext {
  readonly client: ApiClient;
  readonly informers: InformerFactory;
  /** What the api-server serves. */
  readonly catalog: CatalogSource;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly config: ControllerManagerConfig;
  readonly recorder: (component: string) => EventRecorder;
  readonly queueMetrics: (name: string) => QueueMetrics;
  /** For what controllers count beside their queues; undefined: nobody reads it. */
  readonly metrics?: Registry | undefined;
  /** Undefined: this cluster has no place for them. */
  readonly volumeFolders?: VolumeFolders | undefined;
  /** Undefined: real cryptography, with the authority that `config` names. */
  readonly notary?: Notary | undefined;
}

/** A controller that was created but does nothing before `start()`. */
export interface Controller {
  readonly name: string;
  readonly failed: Promise<Error>;
  start(): void;
  close(): Promise<void>;
}

/** Several loops that are one controller to the outside. */
export function joinControllers(name: string, parts: readonly Controller[]): Controller {
  return {
    name,
    failed: Promise.race(parts.map(({ failed }) => failed)),
    start: () => parts.forEach((part) => part.start()),
    close: async () => void (await Promise.all(parts.map((part) => part.close()))),
  };
}

/** Registers its informers and returns the controller; informers start after all controllers exist. */
export type ControllerFactory = (context: ControllerContext) => Controller;
