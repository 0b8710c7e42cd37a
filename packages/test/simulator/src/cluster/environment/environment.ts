// What the processes of a simulated cluster share: the event loop, the store, the network and the trace.
import type { ObjectStorage } from "@lenj/apiserver/core";
import { SeededRandom } from "@lenj/base";
import type { ApiClient, DiscoveryClient, GroupVersionResource, KubeObject, ObjectKey } from "@lenj/client";
import { EventLoop, type SimulatedProcess } from "@lenj/virtual-world";
import type { Violation } from "../../kernel/violation.js";
import type { ClusterSimulationOptions } from "../cluster-options.js";
import { Chronicle } from "./chronicle.js";
import { Ledger } from "./ledger.js";
import { RecordedStore } from "./recorded-store.js";
import { noStoreFaults, type StoreFaults } from "./store-link.js";

/** What is wrong between all processes and the api-servers at the moment. */
export interface NetworkFaults {
  /** Chances that a call does not arrive, and that its answer does not. */
  lostCallPerMille: number;
  lostAnswerPerMille: number;
  slowMs: number;
}

export interface Write {
  readonly by: string;
  readonly verb: string;
  readonly resource: GroupVersionResource;
  readonly key: ObjectKey;
  /** The resource version that an update changes; undefined: whichever it is. */
  readonly changes: string | undefined;
  readonly answer: KubeObject | undefined;
}

export interface ServerSide {
  readonly client: ApiClient;
  readonly discovery: Pick<DiscoveryClient, "discover">;
}

/** An api-server as its clients see it. */
export interface Server {
  readonly isServing: boolean;
  readonly process: SimulatedProcess;
  /** Only while it is serving. */
  sideOf(user: string): ServerSide;
}

/** Seeds a bug between a process and what it talks to, where it has the same effect as inside the process. */
export interface BugHooks {
  /** Replaces a component's client. */
  readonly clientOf?: (client: ApiClient, user: string, env: Environment) => ApiClient;
  /** Replaces an api-server's storage. */
  readonly storageOf?: (storage: ObjectStorage, env: Environment) => ObjectStorage;
}

export class Environment {
  readonly loop: EventLoop;
  readonly ledger = new Ledger();
  readonly store: RecordedStore;
  readonly chronicle: Chronicle;
  readonly servers: Server[] = [];
  readonly storeFaults: StoreFaults = noStoreFaults();
  readonly networkFaults: NetworkFaults = { lostCallPerMille: 0, lostAnswerPerMille: 0, slowMs: 0 };
  /** What autoscaled apps have to do, in busy pods, by "namespace/app". */
  readonly work = new Map<string, number>();
  /** Nodes on which the next pod to start takes all memory. */
  readonly hungryNodes = new Set<string>();
  #violation: Violation | undefined;

  constructor(
    readonly options: ClusterSimulationOptions,
    readonly bug: BugHooks | undefined,
  ) {
    this.loop = new EventLoop(options.seed);
    this.store = new RecordedStore(this.loop, this.ledger);
    this.chronicle = new Chronicle(this.loop);
  }

  /** The first one. */
  get violation(): Violation | undefined {
    return this.#violation;
  }

  report(violation: Violation): void {
    this.#violation ??= violation;
  }

  /** Is told of every write that an api-server acknowledged, at that moment. */
  onAcknowledged: (write: Write) => void = () => {};

  /** A process's own, so that what one draws changes nothing for the others. */
  newRandom(): SeededRandom {
    return new SeededRandom(this.loop.random.below(2 ** 31));
  }

  /** How long one way takes between two hosts. */
  readonly latencyMs = (): number => this.loop.between(...this.options.latencyMs);
}
