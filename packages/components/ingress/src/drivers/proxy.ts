// The proxy as a whole: plans anew whenever something changed, and brings ports, certificates, routes and statuses to the plan.
//
// P1. Requests that are under way go on by the routes they began with.
// P2. Nothing is reported from an incomplete view of the cluster, and the first routes are not served from one.
import { type Clock, delay, type IPRange, type Logger, Notifier, parseIPRange, type Random, TaskGroup } from "@lenj/base";
import { type ApiClient, InformerFactory, isAlreadyExists, isNotFound } from "@lenj/client";
import type { Address } from "../core/endpoints.js";
import { gatewayController, gatewayResources } from "../core/gateway/types.js";
import { type ProxyView, planProxy } from "../core/plan.js";
import { CertificateStore } from "./certificate-store.js";
import { ClusterView } from "./cluster-view.js";
import { Forwarder } from "./forwarder.js";
import { Front } from "./front.js";
import { Reporter, warnAgainMs } from "./reporter.js";

/** Changes that come together are one plan. */
const batchMs = 20;
const loadingMs = 200;
const retryMs = 1_000;
/** How often a port that could not be bound is tried again. */
const rebindMs = 5_000;
/** A watch that has not synced by then, for lack of permission for example, no longer holds back statuses. */
const loadingMsMax = 30_000;

export interface ProxyOptions {
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** To listen on. */
  readonly bindAddress: string;
  /** Where clients reach it, for the status of objects. */
  readonly address: string;
  /** A CIDR range that this host can listen on. Each Gateway gets one of its addresses. Default: Gateways share `address`. */
  readonly gatewayAddressRange?: string;
  /** Ports elsewhere that lead to ports 80 and 443. A redirect from the first to HTTPS names the second. */
  readonly forwardedPorts?: readonly [number, number];
  /** For ExternalName Services: addresses with an optional port. Default: the host's resolver. */
  readonly dnsServers?: readonly string[];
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
  readonly #changes = new Notifier();
  readonly #certificates: CertificateStore;
  readonly #reporter: Reporter;
  readonly #gatewayRange: IPRange | undefined;
  #assigned: ProxyView["assigned"] = new Map();
  #loadingSinceMs: number | undefined;
  #hasPlanned = false;

  constructor(options: ProxyOptions) {
    this.#options = options;
    this.#informers = new InformerFactory(options);
    this.#view = new ClusterView(this.#informers, () => this.#changes.notify());
    const { listenOn = (port: number) => port, reach = (pod: Address) => pod } = options.detour ?? {};
    this.#gatewayRange = options.gatewayAddressRange === undefined ? undefined : parseIPRange(options.gatewayAddressRange);
    this.#forwarder = new Forwarder({ ...options, reach, endpointsOf: (target) => this.#view.endpointsOf(target) });
    this.#certificates = new CertificateStore((secret) => this.#view.certificate(secret));
    this.#front = new Front({ ...options, listenOn, forwarder: this.#forwarder, certificates: this.#certificates });
    this.#reporter = new Reporter(options);
  }

  get failed(): Promise<Error> {
    return Promise.race([this.#tasks.failed, this.#informers.failed]);
  }

  /** True once requests are answered by what the cluster says. */
  get isReady(): boolean {
    return this.#hasPlanned;
  }

  /** The real port behind one of a rule; undefined: it is not open. `address`: of a Gateway; default: the shared one. */
  portOf(port: number, address: string = this.#options.address): number | undefined {
    return this.#front.portOf(address, port);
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
    await this.#reporter.close();
    await this.#informers.close();
  }

  async #run(signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.#options;
    await this.#informers.waitForSync(signal);
    for (let nextInMs = 0; ; await this.#changes.wait(clock, nextInMs, signal)) {
      await delay(clock, batchMs, signal);
      try {
        await this.#sync(signal);
        nextInMs = this.#loadingSinceMs !== undefined ? loadingMs : this.#front.hasProblems ? rebindMs : warnAgainMs;
      } catch (error) {
        signal.throwIfAborted();
        logger.error("Sync failed", { error });
        nextInMs = retryMs;
      }
    }
  }

  async #sync(signal: AbortSignal): Promise<void> {
    const { address, clock } = this.#options;
    const view: ProxyView = {
      ...this.#view.read(),
      address,
      gatewayRange: this.#gatewayRange,
      assigned: this.#assigned,
      portProblem: (at, port) => this.#front.problemOf(at, port),
      certificateProblem: (secret) => {
        const loaded = this.#certificates.load([secret]);
        return typeof loaded === "string" ? loaded : undefined;
      },
    };
    const plan = planProxy(view, clock.wallMs());
    this.#assigned = plan.assigned;
    this.#loadingSinceMs = this.#view.isLoading ? (this.#loadingSinceMs ?? clock.monotonicMs()) : undefined;
    // P2.
    const isLoading = this.#loadingSinceMs !== undefined && clock.monotonicMs() - this.#loadingSinceMs < loadingMsMax;
    if (isLoading && !this.#hasPlanned) return;
    const havePortsChanged = await this.#front.apply(plan.sites);
    if (isLoading) return;
    this.#hasPlanned = true;
    // The statuses of this plan do not know yet which ports could not be bound.
    if (havePortsChanged) return this.#changes.notify();
    this.#reporter.warn(plan.warnings);
    if (this.#view.lacksGatewayClass) await this.#createGatewayClass(signal);
    await this.#reporter.write(plan.statuses, signal);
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
}
