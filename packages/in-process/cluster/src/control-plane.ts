// The real api-server, controller-manager and scheduler without sockets: each on its own, or one of each together.
//
// Owns:  every component that it starts; close() stops the clients before the api-server.
// Not:   the store.

import { builtinResources } from "@lenj/api";
import {
  type APIServer,
  type APIServerSettings,
  createAPIServer,
  type Interceptor,
  parseIPRange,
  parsePortRange,
  releaseDeclarations,
  type WebhookCaller,
} from "@lenj/apiserver/assembly";
import { StorageError } from "@lenj/apiserver/core";
import { alwaysAllowAuth, createRBACAuth } from "@lenj/apiserver/in-process-auth";
import { createInProcessClient, createInProcessDiscovery } from "@lenj/apiserver/in-process-client";
import { WebhookClient } from "@lenj/apiserver/webhook-client";
import { type Clock, getOrInsert, hostAddressAt, kubernetesRelease, type Logger, labRanges, type Random, TaskGroup } from "@lenj/base";
import { type ApiClient, type DiscoveryClient, unavailableError } from "@lenj/client";
import { HealthChecks } from "@lenj/component-base";
import { Registry } from "@lenj/component-base/metrics";
import {
  type ControllerManagerConfig,
  type ControllerManagerPorts,
  createControllerManager,
  defaultConfig,
  fakeVolumes,
  type Notary,
} from "@lenj/controller-manager/assembly";
import { type LeaderElectorOptions, LeadersClient, noQueueMetrics, runAsLeader } from "@lenj/controller-runtime";
import type { ApiFaultRule } from "@lenj/faults";
import { loadDescriptions, loadSchemaTable } from "@lenj/proto/k8s-schema";
import { createScheduler } from "@lenj/scheduler/assembly";
import { Component } from "./faults/component.js";
import { Host } from "./faults/host.js";
import { Network } from "./faults/network.js";
import { relayStorage } from "./relay-storage.js";

export interface ProcessPorts {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

export interface ServerPorts extends ProcessPorts {
  readonly storage: APIServerSettings["storage"];
  /** The advertise address; unique among the api-servers of a cluster. */
  readonly address?: string;
  readonly authorization?: "AlwaysAllow" | "RBAC" | undefined;
  readonly exec?: APIServerSettings["kubelets"]["exec"];
  readonly featureGates?: Readonly<Record<string, boolean>> | undefined;
  /** In place of the defaults. */
  readonly settings?: Partial<APIServerSettings>;
  readonly health?: HealthChecks;
  /** Wraps the calls of admission and conversion webhooks. */
  readonly wrapWebhooks?: (direct: WebhookCaller) => WebhookCaller["call"];
}

export interface ControllerPorts extends ProcessPorts {
  readonly client: ApiClient;
  readonly discovery: Pick<DiscoveryClient, "discover">;
  /** The client of a service account in kube-system. Default: all controllers use `client`. */
  readonly clientOf?: (account: string) => ApiClient;
  readonly notary?: Notary;
  readonly external?: ControllerManagerPorts["external"];
  /** In place of the defaults. */
  readonly config?: Partial<ControllerManagerConfig>;
  /** As --controllers has it. */
  readonly selection?: readonly string[];
}

export interface ControlProcess {
  /** Resolves if it cannot continue. */
  readonly failed: Promise<Error>;
  close(): Promise<void>;
}

export interface ControlPlane extends ControlProcess {
  readonly server: APIServer;
  /** A client with a user of its own. */
  clientOf(user: string): ApiClient;
}

export interface FaultyControlPlane extends ControlPlane {
  /** The api-server is the first. */
  readonly components: readonly Component[];
  readonly network: Network<APIServer>;
  /** The host of the test's own clients. Only faults of the api-server affect it. */
  readonly outside: Host;
  clientOf(user: string, host?: Host): ApiClient;
  /** They also apply after the api-server restarts. */
  setApiFaults(rules: readonly ApiFaultRule[]): void;
  /** So does the interceptor. Returns the function that removes it. */
  readonly intercept: (interceptor: Interceptor) => () => void;
  groupsOf(user: string): readonly string[];
}

const port = 6443;
/** Read once, however many api-servers a process starts. */
let schemaTable: ReturnType<typeof loadSchemaTable> | undefined;
const administrators = ["system:masters"];

/** Starts one component of each kind. The clients of `clientOf` reconnect when the api-server restarts. */
export async function startControlPlane(
  ports: ServerPorts & Pick<ControllerPorts, "config" | "selection" | "notary">,
): Promise<FaultyControlPlane> {
  let apiFaults: readonly ApiFaultRule[] = [];
  const interceptors = new Map<Interceptor, (() => void) | undefined>();
  const groupsOf = (user: string): readonly string[] => {
    const namespace = ports.authorization === "RBAC" ? /^system:serviceaccount:([^:]+):/.exec(user)?.[1] : undefined;
    return namespace === undefined ? administrators : ["system:serviceaccounts", `system:serviceaccounts:${namespace}`];
  };
  const apiServer: Component<APIServer> = new Component("apiserver", ports.clock, async ({ clock }, killed) => {
    killed.addEventListener("abort", () => network.resetConnections());
    const server = await startAPIServer({ ...ports, clock, storage: readOnlyOnceKilled(ports.storage, killed) });
    server.faults.set(apiFaults);
    for (const one of interceptors.keys()) interceptors.set(one, server.handlerContext.interceptors.add(one));
    return server;
  });
  const network = new Network(apiServer);
  const outside = new Host("outside", ports.clock);
  const clientOf = (user: string, host = outside, killed?: AbortSignal): ApiClient => {
    const clients = new WeakMap<APIServer, ApiClient>();
    const directClient = (server: APIServer): ApiClient => {
      return getOrInsert(clients, server, () => clientFor(server, user, groupsOf(user)));
    };
    return network.client(host, directClient, killed);
  };
  const common = { ...ports, emulation: { release: kubernetesRelease, gates: ports.featureGates ?? {} } };
  const components = [
    apiServer,
    new Component("controller-manager", ports.clock, (host, killed) =>
      startControllers({
        ...common,
        clock: host.clock,
        client: clientOf("kube-controller-manager", host, killed),
        discovery: { discover: () => network.call(host, (server) => createInProcessDiscovery(server).discover(), { killed }) },
      }),
    ),
    new Component("scheduler", ports.clock, (host, killed) =>
      startScheduler({ ...common, clock: host.clock, client: clientOf("kube-scheduler", host, killed) }),
    ),
  ];
  for (const component of components) await component.start();
  return {
    get server() {
      if (apiServer.running === undefined) throw unavailableError("connect: connection refused");
      return apiServer.running;
    },
    failed: Promise.race(components.map(({ failed }) => failed)),
    components,
    network,
    outside,
    clientOf,
    groupsOf,
    intercept: (interceptor) => {
      interceptors.set(interceptor, apiServer.running?.handlerContext.interceptors.add(interceptor));
      return () => {
        interceptors.get(interceptor)?.();
        interceptors.delete(interceptor);
      };
    },
    setApiFaults: (rules) => {
      apiFaults = rules;
      apiServer.running?.faults.set(rules);
    },
    close: async () => {
      for (const component of components.toReversed()) await component.close();
    },
  };
}

function readOnlyOnceKilled(storage: ServerPorts["storage"], killed: AbortSignal): ServerPorts["storage"] {
  const refuse = (): Promise<never> => Promise.reject(new StorageError("UNAVAILABLE", "the process was killed"));
  return {
    ...relayStorage(storage),
    create: (...call) => (killed.aborted ? refuse() : storage.create(...call)),
    replace: (...call) => (killed.aborted ? refuse() : storage.replace(...call)),
    delete: (...call) => (killed.aborted ? refuse() : storage.delete(...call)),
  };
}

export function clientFor(server: APIServer, user: string, groups: readonly string[] = administrators): ApiClient {
  return createInProcessClient(server, { name: user, groups });
}

export async function startAPIServer(ports: ServerPorts): Promise<APIServer> {
  const server = await assembleAPIServer(ports);
  server.start(port);
  return server;
}

/** Serves requests, but runs no bootstrap hooks and no background loops until it is started. */
export function assembleAPIServer(ports: ServerPorts): Promise<APIServer> {
  const { clock, random, logger, storage, address = hostAddressAt(0, 21), featureGates: gates = {} } = ports;
  schemaTable ??= loadSchemaTable();
  return createAPIServer(
    {
      declarations: releaseDeclarations(builtinResources, schemaTable, { release: kubernetesRelease, gates }),
      schemaTable,
      loadDescriptions,
      storage,
      keyRoot: "/registry/",
      storageMediaType: "application/json",
      createAuth: async ({ reader }) => (ports.authorization === "RBAC" ? createRBACAuth(reader, clock) : alwaysAllowAuth),
      admission: { enabled: [], disabled: [], tolerationSeconds: { notReady: 300, unreachable: 300 } },
      allowAnonymous: false,
      maxRequestsInFlight: 0,
      maxMutatingRequestsInFlight: 0,
      requestTimeoutMs: 60_000,
      advertiseAddress: address,
      build: { commit: "", buildDate: "1970-01-01T00:00:00Z", runtimeVersion: "in-process", platform: "linux/amd64" },
      kubelets: { preferredAddressTypes: [], cert: undefined, key: undefined, ca: undefined, connectTimeoutMs: 0, exec: ports.exec },
      serviceRanges: [parseIPRange(labRanges.services)],
      nodePortRange: parsePortRange("30000-32767"),
      kubernetesServiceNodePort: 0,
      createWebhooks: (reader) => {
        const direct = new WebhookClient(reader);
        return ports.wrapWebhooks === undefined ? direct : { call: ports.wrapWebhooks(direct), close: () => direct.close() };
      },
      compact: undefined,
      shutdownDelayMs: 0,
      eventTTLSeconds: 3_600,
      ...ports.settings,
    },
    { clock, random, logger, metrics: new Registry(), health: ports.health ?? new HealthChecks() },
  );
}

/** `candidate` is its identity in the leader election. Without one, there is no election. */
export function startControllers(
  ports: ControllerPorts,
  candidate?: string,
): ControlProcess & Pick<ReturnType<typeof createControllerManager>, "journal"> {
  const config = { ...defaultConfig, clusterCIDRs: ["10.240.0.0/12"], loadBalancerRange: labRanges.loadBalancers, ...ports.config };
  const leader = new LeadersClient(ports.client, ports.clock);
  const client = candidate === undefined ? ports.client : leader;
  const accountClient = ports.clientOf;
  const clientOf = accountClient && candidate !== undefined ? (account: string) => leader.alongside(accountClient(account)) : accountClient;
  const manager = createControllerManager(
    { ...ports, client, clientOf, queueMetrics: () => noQueueMetrics, volumeFolders: fakeVolumes("/volumes") },
    config,
    ports.selection,
  );
  const election = startWork(ports, { lease: "kube-controller-manager", candidate, leader }, () => manager.start());
  return {
    journal: manager.journal,
    failed: Promise.race([election.failed, manager.failed]),
    close: async () => {
      await manager.close();
      await election.close();
    },
  };
}

/** `candidate`: as for controllers. */
export function startScheduler(
  ports: Omit<ControllerPorts, "discovery">,
  candidate?: string,
): ControlProcess & Pick<ReturnType<typeof createScheduler>, "journal"> {
  const leader = new LeadersClient(ports.client, ports.clock);
  const client = candidate === undefined ? ports.client : leader;
  const scheduler = createScheduler({ ...ports, client, metrics: new Registry() });
  scheduler.watch();
  const election = startWork(ports, { lease: "kube-scheduler", candidate, leader }, () => scheduler.start());
  return {
    journal: scheduler.journal,
    failed: Promise.race([election.failed, scheduler.failed]),
    close: async () => {
      await scheduler.stop();
      await election.close();
      await scheduler.close();
    },
  };
}

function startWork(
  { client, clock, random, logger }: Omit<ControllerPorts, "discovery">,
  { lease, candidate, leader }: { readonly lease: string; readonly candidate: string | undefined; readonly leader: LeadersClient },
  start: () => void,
): TaskGroup {
  const election = new TaskGroup();
  if (candidate === undefined) start();
  else {
    const config: LeaderElectorOptions["config"] = {
      namespace: "kube-system",
      name: lease,
      identity: candidate,
      leaseDurationMs: 15_000,
      renewDeadlineMs: 10_000,
      retryPeriodMs: 2_000,
    };
    election.run("leader election", (signal) =>
      runAsLeader({ config, client, clock, random, logger, onRenewed: leader.leadUntil }, start, signal),
    );
  }
  return election;
}
