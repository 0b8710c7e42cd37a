// The processes of a real control plane without sockets: each started and ended on its own, or one of each together.
//
// Owns:  every part it makes; close() ends them, those who write first.
// Not:   the store, clients' ways to the api-server (see whoever starts a process).
import { builtinResources } from "@lenj/api";
import { type APIServer, type APIServerSettings, createAPIServer, parseIPRange, parsePortRange } from "@lenj/apiserver/assembly";
import { createInProcessClient, createInProcessDiscovery } from "@lenj/apiserver/in-process-client";
import { WebhookClient } from "@lenj/apiserver/webhook-client";
import { type Clock, type Logger, type Random, TaskGroup } from "@lenj/base";
import type { ApiClient, DiscoveryClient } from "@lenj/client";
import { HealthChecks } from "@lenj/component-base";
import {
  type ControllerManagerConfig,
  createControllerManager,
  defaultConfig,
  type Notary,
  type VolumeFolders,
} from "@lenj/controller-manager/assembly";
import { type LeaderElectorOptions, LeadersClient, noQueueMetrics, runAsLeader } from "@lenj/controller-runtime";
import { loadDescriptions, loadSchemaTable } from "@lenj/proto/k8s-schema";
import { createScheduler } from "@lenj/scheduler/assembly";
import { Registry } from "prom-client";

export interface ProcessPorts {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

export interface ServerPorts extends ProcessPorts {
  readonly storage: APIServerSettings["storage"];
  /** Its own among the api-servers of a cluster. */
  readonly address?: string;
}

export interface ControllerPorts extends ProcessPorts {
  readonly client: ApiClient;
  readonly discovery: Pick<DiscoveryClient, "discover">;
  readonly notary?: Notary;
  /** In place of the defaults. */
  readonly config?: Partial<ControllerManagerConfig>;
}

export interface ControlProcess {
  /** Resolves when it cannot go on. */
  readonly failed: Promise<Error>;
  close(): Promise<void>;
}

export interface ControlPlane extends ControlProcess {
  readonly server: APIServer;
  /** A client with a user of its own. */
  clientOf(user: string): ApiClient;
}

const port = 6443;
/** Read once, however many api-servers a process starts. */
let schemaTable: ReturnType<typeof loadSchemaTable> | undefined;
const administrators = ["system:masters", "system:authenticated"];

/** One process of each kind, none of which is ever lost. */
export async function startControlPlane(ports: ServerPorts): Promise<ControlPlane> {
  const server = await startAPIServer(ports);
  const clientOf = (user: string): ApiClient => clientFor(server, user);
  const discovery = createInProcessDiscovery(server);
  const controllers = startControllers({ ...ports, client: clientOf("kube-controller-manager"), discovery });
  const scheduler = startScheduler({ ...ports, client: clientOf("kube-scheduler") });
  return {
    server,
    failed: Promise.race([server.failed, controllers.failed, scheduler.failed]),
    clientOf,
    close: async () => {
      await scheduler.close();
      await controllers.close();
      await server.close();
    },
  };
}

/** Everybody is an administrator: whoever is in the process has the key to everything in it. */
export function clientFor(server: APIServer, user: string): ApiClient {
  return createInProcessClient(server, { name: user, groups: administrators });
}

export async function startAPIServer(ports: ServerPorts): Promise<APIServer> {
  const { clock, random, logger, storage, address = "10.200.0.21" } = ports;
  const server = await createAPIServer(
    {
      declarations: builtinResources,
      schemaTable: (schemaTable ??= loadSchemaTable()),
      loadDescriptions,
      storage,
      keyRoot: "/registry/",
      storageMediaType: "application/json",
      createAuth: async () => ({
        authenticator: {
          authenticate: ({ clientCertificate: shown }) =>
            shown?.verified === true
              ? { outcome: "authenticated", user: { username: shown.commonName, groups: [...shown.organizations, "system:authenticated"] } }
              : { outcome: "none" },
        },
        authorizer: { authorize: () => ({ decision: "allow", reason: "" }) },
        reviews: new Map([["authorization.k8s.io/subjectaccessreviews", ({ object }) => ({ ...object, status: { allowed: true } })]]),
        documents: [],
        hooks: [],
        close: async () => {},
      }),
      admission: { enabled: [], disabled: [], tolerationSeconds: { notReady: 300, unreachable: 300 } },
      allowAnonymous: false,
      alwaysAllowPaths: [],
      maxRequestsInFlight: 0,
      maxMutatingRequestsInFlight: 0,
      requestTimeoutMs: 60_000,
      advertiseAddress: address,
      build: { commit: "", buildDate: "1970-01-01T00:00:00Z", runtimeVersion: process.version, platform: "linux/amd64" },
      kubelets: { preferredAddressTypes: [], cert: undefined, key: undefined, ca: undefined, connectTimeoutMs: 0 },
      serviceRanges: [parseIPRange("10.96.0.0/16")],
      nodePortRange: parsePortRange("30000-32767"),
      kubernetesServiceNodePort: 0,
      createWebhooks: (reader) => new WebhookClient(reader),
      compact: undefined,
      shutdownDelayMs: 0,
      eventTTLSeconds: 3_600,
    },
    { clock, random, logger, metrics: new Registry(), health: new HealthChecks() },
  );
  server.start(port);
  return server;
}

/** Pretend nodes write nothing. */
const pretendFolders: VolumeFolders = {
  create: async (name) => `/volumes/${name}`,
  copy: async (_from, name) => `/volumes/${name}`,
  remove: async () => {},
};

/** `candidate`: its name among several controller-managers, of which one works. Absent: it is the only one. */
export function startControllers(ports: ControllerPorts, candidate?: string): ControlProcess {
  const config = { ...defaultConfig, clusterCIDRs: ["10.240.0.0/12"], loadBalancerRange: "10.200.64.0/18", ...ports.config };
  const leader = new LeadersClient(ports.client, ports.clock);
  const client = candidate === undefined ? ports.client : leader;
  const manager = createControllerManager({ ...ports, client, queueMetrics: () => noQueueMetrics, volumeFolders: pretendFolders }, config);
  const election = startWork(ports, { lease: "kube-controller-manager", candidate, leader }, () => manager.start());
  return {
    failed: Promise.race([election.failed, manager.failed]),
    close: async () => {
      await manager.close();
      await election.close();
    },
  };
}

/** `candidate`: as for controllers. */
export function startScheduler(ports: Omit<ControllerPorts, "discovery">, candidate?: string): ControlProcess {
  const leader = new LeadersClient(ports.client, ports.clock);
  const client = candidate === undefined ? ports.client : leader;
  const scheduler = createScheduler({ ...ports, client, metrics: new Registry() });
  scheduler.watch();
  const election = startWork(ports, { lease: "kube-scheduler", candidate, leader }, () => scheduler.start());
  return {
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
