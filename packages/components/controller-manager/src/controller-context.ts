// What every controller is given, and what it gives back.

import type { Clock, Logger, Random } from "@lenj/base";
import type { FailingReconcile } from "@lenj/base/journal";
import type { ApiClient, EventRecorder, InformerFactory } from "@lenj/client";
import type { Emulation } from "@lenj/component-base/emulation";
import type { SigningRequest, SigningTerms } from "@lenj/component-base/pki";
import type { QueueMetrics } from "@lenj/controller-runtime";
import type { Registry } from "prom-client";
import type { ControllerManagerConfig } from "./config.js";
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
  /** The release and the feature gates whose behaviour the controllers have. */
  readonly emulation: Emulation;
  /** The zone of a CronJob that names none. Undefined: UTC. */
  readonly timeZone?: string | undefined;
  readonly recorder: (component: string) => EventRecorder;
  readonly queueMetrics: (name: string) => QueueMetrics;
  /** For what controllers count beside their queues; undefined: nobody reads it. */
  readonly metrics?: Registry | undefined;
  /** Undefined: this cluster has no place for them. */
  readonly volumeFolders?: VolumeFolders | undefined;
  /** Undefined: the StorageClasses of rancher.io/local-path are another provisioner's. */
  readonly localPaths?: LocalPaths | undefined;
  /** Undefined: real cryptography, with the authority that `config` names. */
  readonly notary?: Notary | undefined;
  /** Wraps work that takes real time, such as loading a module, so that a simulation can hold its clock meanwhile. */
  readonly external?: (<T>(work: Promise<T>) => Promise<T>) | undefined;
}

/** A controller that was created but does nothing before `start()`. */
export interface Controller {
  readonly name: string;
  readonly failed: Promise<Error>;
  /** The objects that it keeps failing to reconcile. */
  failing?(): readonly FailingReconcile[];
  start(): void;
  close(): Promise<void>;
}

/** Several loops that are one controller to the outside. */
export function joinControllers(name: string, parts: readonly Controller[]): Controller {
  return {
    name,
    failed: Promise.race(parts.map(({ failed }) => failed)),
    failing: () => parts.flatMap((part) => part.failing?.() ?? []),
    start: () => parts.forEach((part) => part.start()),
    close: async () => void (await Promise.all(parts.map((part) => part.close()))),
  };
}

/** Registers its informers and returns the controller; informers start after all controllers exist. */
export type ControllerFactory = (context: ControllerContext) => Controller;

/** The cryptography behind requests. */
export interface Notary {
  /** Throws Error when `pem` is no certificate request. */
  read(pem: string): Promise<SigningRequest>;
  /** The certificate in PEM. */
  sign(pem: string, terms: SigningTerms): Promise<string>;
}

export interface VolumeFolders {
  /** Makes the folder, if it is not there, for anybody to write into; resolves with its path. */
  create(name: string): Promise<string>;
  /** Makes the folder with all that another one holds, if it is not there; resolves with its path. */
  copy(from: string, name: string): Promise<string>;
  /** Whether its data is on a file system of its own, which is copied and removed with it. */
  hasDisk?(name: string): boolean;
  /** With all that is in it. */
  remove(name: string): Promise<void>;
}

/** The directories of volumes on each node. `name` is a path below the node's /var/local-path-provisioner. */
export interface LocalPaths {
  /** Creates the directory, if it is not there, for any user to write to. */
  create(node: string, name: string): Promise<void>;
  /** With all that is in it. */
  remove(node: string, name: string): Promise<void>;
}
