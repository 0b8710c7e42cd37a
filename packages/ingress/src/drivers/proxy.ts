// The proxy as a whole: plans anew whenever something changed, and brings ports, certificates, routes and statuses to the plan.
//
// P1. Requests that are under way go on by the routes they began with.
// P2. A status that cannot be written now is written by a later plan: the change that stood in the way leads to one.
import { type Clock, Doorbell, delay, type Logger, type Random, TaskGroup } from "@lenj/base";
import { type ApiClient, InformerFactory, isAlreadyExists, isConflict, isNotFound, objectName, qualifiedResource } from "@lenj/client";
import { isSameStatus } from "@lenj/controller-runtime";
import type { Address } from "../core/endpoints.js";
import { gatewayResources } from "../core/gateway/types.js";
import { gatewayController, planProxy, type StatusWrite } from "../core/plan.js";
import { CertificateStore } from "./certificate-store.js";
import { ClusterView } from "./cluster-view.js";
import { Forwarder } from "./forwarder.js";
import { Front } from "./front.js";

/** Changes that come together are one plan. */
const batchMs = 20;
const loadingMs = 200;
const retryMs = 1_000;

export interface ProxyOptions {
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** To listen on. */
  readonly bindAddress: string;
  /** Where clients reach it, for the status of objects. */
  readonly address: string;
  /** Source addresses of connections to backends, at most one for each IP family. Default: the kernel chooses. */
  readonly sourceAddresses?: readonly string[];
  /** For a proxy outside the cluster's network. */
  readonly detour?: Detour;
  /** Told of each answer. */
  readonly onAnswer?: (statusCode: number) => void;
}

export interface Detour {
  /** Where a port of a rule is listened on; 0: a free one. */
  readonly listenOn: (port: number) => number;
  /** How a pod is reached. */
  readonly reach: (pod: Address) => Address;
}

export class Proxy {
  readonly #options: ProxyOptions;
  readonly #informers: InformerFactory;
  readonly #view: ClusterView;
  readonly #front: Front;
  readonly #forwarder: Forwarder;
  readonly #tasks = new TaskGroup();
  readonly #bell = new Doorbell();
  #hasPlanned = false;

  constructor(options: ProxyOptions) {
    this.#options = options;
    this.#informers = new InformerFactory(options);
    this.#view = new ClusterView(this.#informers, () => this.#bell.ring());
    const { listenOn = (port: number) => port, reach = (pod: Address) => pod } = options.detour ?? {};
    this.#forwarder = new Forwarder({ ...options, endpointsOf: (ref) => this.#view.endpointsOf(ref).map(reach) });
    this.#front = new Front({
      ...options,
      listenOn,
      forwarder: this.#forwarder,
      certificates: new CertificateStore(({ namespace, name }) => this.#view.certificate(namespace, name)),
    });
  }

  get failed(): Promise<Error> {
    return Promise.race([this.#tasks.failed, this.#informers.failed]);
  }

  /** True once requests are answered by what the cluster says. */
  get isReady(): boolean {
    return this.#hasPlanned;
  }

  /** The real port behind one of a rule; undefined: it is not open. */
  portOf(port: number): number | undefined {
    return this.#front.portOf(port);
  }

  start(): void {
    this.#informers.start();
    this.#tasks.run("proxy", (signal) => this.#run(signal));
  }

  /** Answers that are under way are finished first. */
  async close(): Promise<void> {
    await this.#tasks.close();
    await this.#front.close();
    this.#forwarder.close();
    await this.#informers.close();
  }

  async #run(signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.#options;
    await this.#informers.waitForSync(signal);
    for (let nextInMs: number | undefined = 0; ; await this.#bell.sleep(clock, nextInMs, signal)) {
      await delay(clock, batchMs, signal);
      try {
        await this.#sync(signal);
        nextInMs = this.#view.isLoading ? loadingMs : undefined;
      } catch (error) {
        signal.throwIfAborted();
        logger.error("Sync failed", { error });
        nextInMs = retryMs;
      }
    }
  }

  async #sync(signal: AbortSignal): Promise<void> {
    const { address, clock } = this.#options;
    const view = this.#view.read(address, (port) => this.#front.problemOf(port));
    const plan = planProxy(view, clock.wallMs());
    // A port that cannot be had is news for the status of its Gateway.
    if (await this.#front.apply(plan)) this.#bell.ring();
    this.#hasPlanned = true;
    if (this.#view.lacksGatewayClass) await this.#createGatewayClass(signal);
    for (const write of plan.statuses) await this.#writeStatus(write, signal);
  }

  /** So that a Gateway has something to name. */
  async #createGatewayClass(signal: AbortSignal): Promise<void> {
    const object = {
      apiVersion: "gateway.networking.k8s.io/v1",
      kind: "GatewayClass",
      metadata: { name: "lenj" },
      spec: { controllerName: gatewayController },
    };
    try {
      await this.#options.client.create(gatewayResources.gatewayClasses, object, { signal });
    } catch (error) {
      // Its definition may have gone meanwhile.
      if (!isAlreadyExists(error) && !isNotFound(error)) throw error;
    }
  }

  async #writeStatus({ resource, object, status }: StatusWrite, signal: AbortSignal): Promise<void> {
    if (isSameStatus(object.status, status)) return;
    const { client, logger } = this.#options;
    try {
      await client.update(resource, { ...object, status }, { subresource: "status", signal });
      logger.info("Wrote status", { resource: qualifiedResource(resource), object: objectName(object) });
    } catch (error) {
      if (!isConflict(error) && !isNotFound(error)) throw error;
    }
  }
}
