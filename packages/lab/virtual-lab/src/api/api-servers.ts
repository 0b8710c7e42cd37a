// The lab's API servers.
import type { APIServer, APIServerSettings } from "@lenj/apiserver/assembly";
import { runCompactor } from "@lenj/apiserver/compactor";
import { EtcdStorage } from "@lenj/apiserver/etcd-storage";
import { createNodeAndRBACAuth, withTokens } from "@lenj/apiserver/in-process-auth";
import { type Clock, delay, type Random } from "@lenj/base";
import { startAPIServer } from "@lenj/cluster/control-plane";
import { HealthChecks } from "@lenj/component-base";
import type { ApiFaultRule } from "@lenj/faults";
import { apiserverAddress, ordinals } from "@lenj/lab";
import { loadDescriptions } from "@lenj/proto/k8s-schema";
import type { Supervisor } from "../backend/supervisor.js";
import type { LabProcess, Program, ProgramPorts } from "../kernel/lab-process.js";
import type { Nodes } from "../nodes.js";
import { keyRoot } from "../store/mirror.js";
import { connectStore, storeEndpoints } from "../store/store-client.js";
import type { StoreHost } from "../store/store-host.js";
import { NodeRelay } from "./node-relay.js";
import { restrictSubjects } from "./subject-restriction.js";

const compactionIntervalMs = 300_000;
const readinessPeriodMs = 100;

export type ServerProcess = LabProcess<Program & { readonly server: APIServer }>;

export interface ServerOptions {
  readonly seed: number;
  readonly apiServers: number;
  readonly evictionAfterSeconds: number;
}

export class APIServers {
  readonly processes: readonly ServerProcess[];
  #rules: readonly ApiFaultRule[] = [];

  constructor(
    readonly supervisor: Supervisor,
    readonly stores: readonly StoreHost[],
    readonly nodes: Nodes,
    readonly options: ServerOptions,
  ) {
    this.processes = ordinals(options.apiServers).map((n) =>
      supervisor.add(
        { name: `apiserver-${n}`, kind: "apiserver", boot: (ports) => this.#boot(ports, apiserverAddress(n)) },
        apiserverAddress(n),
      ),
    );
  }

  /** The API faults. They also apply after a restart. */
  get rules(): readonly ApiFaultRule[] {
    return this.#rules;
  }

  set rules(rules: readonly ApiFaultRule[]) {
    this.#rules = rules;
    for (const { running } of this.processes) running?.server.faults.set(rules);
  }

  /** Whether it responds, and reaches a store member that has a leader. */
  isReady({ isResponsive, host }: ServerProcess): boolean {
    const serves = (store: StoreHost): boolean =>
      store.process.isResponsive &&
      (store.member?.replica?.leaderID ?? 0n) !== 0n &&
      this.supervisor.network.areConnected(host, store.process.host);
    return isResponsive && this.stores.some(serves);
  }

  /** What the observer's server, which has no host, shares with the others. */
  settings(clock: Clock, random: Random, host?: string): Partial<APIServerSettings> {
    const relay = new NodeRelay(this.nodes, host);
    const { seed, evictionAfterSeconds: seconds } = this.options;
    return {
      relay,
      askKubelet: relay.askKubelet,
      kubelets: { preferredAddressTypes: ["InternalIP"], cert: undefined, key: undefined, ca: undefined, connectTimeoutMs: 0 },
      createAuth: async ({ reader }) => withTokens(createNodeAndRBACAuth(reader, clock), `virtual lab ${seed}`, { reader, clock, random }),
      admission: {
        enabled: ["NodeRestriction"],
        disabled: ["CertificateSubjectRestriction"],
        tolerationSeconds: { notReady: seconds, unreachable: seconds },
      },
      createWebhooks: () => ({ call: () => Promise.reject(new Error("a virtual lab cannot call webhooks")), close: () => {} }),
      build: { commit: "", buildDate: "1970-01-01T00:00:00Z", runtimeVersion: "virtual", platform: "linux/amd64" },
    };
  }

  /** The server refuses connections until it has been ready once. */
  async #boot(ports: ProgramPorts, address: string): Promise<NonNullable<ServerProcess["running"]>> {
    const { incarnation, clock, logger, random } = ports;
    const client = connectStore(incarnation, this.stores);
    const health = new HealthChecks();
    const server = await startAPIServer({
      ...ports,
      address,
      health,
      storage: new EtcdStorage(client, clock, storeEndpoints, logger, keyRoot, random),
      settings: {
        ...this.settings(clock, random, incarnation.host),
        loadDescriptions: () => incarnation.loop.external(clock, loadDescriptions()),
        compact: (signal, isPaused) => runCompactor({ client, clock, logger, isPaused, intervalMs: compactionIntervalMs }, signal),
      },
    });
    restrictSubjects(server);
    do await delay(clock, readinessPeriodMs);
    while (!(await health.report("readyz", { exclude: ["etcd"] })).healthy);
    server.faults.set(this.#rules);
    return { server, journal: server.handlerContext.journal, failed: server.failed, close: () => server.close() };
  }
}
