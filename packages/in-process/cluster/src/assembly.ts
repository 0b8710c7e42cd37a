// Assembles a cluster from its options.
import type { WebhookTarget } from "@lenj/apiserver/assembly";
import { kubernetesRelease, SeededRandom, silentLogger } from "@lenj/base";
import { resources } from "@lenj/client";
import { gateProblems } from "@lenj/component-base/emulation";
import { parseNodeGroup } from "@lenj/node-autoscaler";
import { Cluster } from "./cluster.js";
import { type ControllerPorts, type FaultyControlPlane, startControlPlane } from "./control-plane.js";
import { DecisionLog } from "./decisions.js";
import { RealPace } from "./drivers/real-pace.js";
import { RecordedStorage } from "./history.js";
import { Nodes } from "./nodes.js";
import { type ClusterOptions, startMsOf } from "./options.js";
import { VirtualPace } from "./pace.js";
import { provideStandardClass, standardClass } from "./standard-class.js";

export { relayStorage } from "./relay-storage.js";

const startTimeout = "1m";

/** What only Lenj's own tools set. */
export interface AssemblyOptions extends ClusterOptions {
  /** The initial contents of the store: those of another cluster with a different seed. */
  readonly records?: readonly { readonly key: string; readonly value: Uint8Array }[];
  readonly redirectWebhook?: (target: WebhookTarget) => WebhookTarget;
  readonly controllers?: Pick<ControllerPorts, "config" | "selection" | "notary">;
}

export interface Assembly {
  readonly cluster: Cluster;
  readonly plane: FaultyControlPlane;
  readonly storage: RecordedStorage;
}

export async function assembleCluster(options: AssemblyOptions): Promise<Assembly> {
  const { authorization = "RBAC", exec, featureGates = {}, records = [], redirectWebhook } = options;
  const refused = gateProblems({ release: kubernetesRelease, gates: featureGates });
  if (refused.length > 0) throw new Error(`Invalid featureGates: ${refused.join("; ")}`);
  if (!["AlwaysAllow", "RBAC"].includes(authorization))
    throw new Error(`Invalid authorization ${JSON.stringify(authorization)}: must be "AlwaysAllow" or "RBAC"`);
  if (typeof options.nodes === "number" && !(Number.isInteger(options.nodes) && options.nodes >= 0))
    throw new Error(`Invalid nodes ${options.nodes}: must be a whole number or a list`);
  const groups = (options.nodeGroups ?? []).map(parseNodeGroup);
  const real = groups.find(({ isReal }) => isReal);
  if (real !== undefined) throw new Error(`Node group ${real.name} has kind=real, which needs a lab: this cluster has only fake nodes`);
  if (options.clock === "real" && options.startTime !== undefined)
    throw new Error('Cannot set startTime: with clock "real" the cluster has the host\'s time');
  const { standardStorageClass = "on-demand" } = options;
  if (!["on-demand", "at-start", "never"].includes(standardStorageClass))
    throw new Error(`Invalid standardStorageClass ${JSON.stringify(standardStorageClass)}: must be "on-demand", "at-start" or "never"`);
  const pace = options.clock === "real" ? new RealPace() : new VirtualPace(startMsOf(options));
  const { clock } = pace;
  const random = new SeededRandom(options.seed ?? 1);
  const decisions = new DecisionLog(clock);
  const logger = decisions.listen(options.logger ?? silentLogger);
  const storage = new RecordedStorage(clock);
  const ports = { clock, random, logger };
  for (const { key, value } of records) await storage.create(key, value);
  const inRealTime = <T>(work: Promise<T>): Promise<T> => (pace instanceof VirtualPace ? pace.standStillDuring(work) : work);
  const notary = options.controllers?.notary;
  const plane = await startControlPlane({
    ...ports,
    ...options.controllers,
    ...(notary && { notary: { read: (pem) => inRealTime(notary.read(pem)), sign: (pem, terms) => inRealTime(notary.sign(pem, terms)) } }),
    storage,
    authorization,
    exec,
    featureGates,
    wrapWebhooks: (direct) => (target, body, limits) => inRealTime(direct.call(redirectWebhook?.(target) ?? target, body, limits)),
  });
  const nodes = new Nodes(plane, ports, options.behaviourOf ?? (() => ({})));
  const settings = typeof options.nodes === "object" ? options.nodes : Array.from({ length: options.nodes ?? 1 }, () => ({}));
  const first = settings.map((one) => nodes.add(one));
  if (groups.length > 0) nodes.startAutoscaler(groups);
  const installer = plane.clientOf("cluster-installer");
  const classProvider = standardStorageClass === "on-demand" ? provideStandardClass({ ...ports, client: installer }) : undefined;
  const cluster = new Cluster({ pace, storage, decisions, plane, nodes, classProvider });
  const started = Promise.all(first.map((node) => node.start()));
  const isStarted = async (): Promise<unknown> =>
    first.every(({ isReady }) => isReady) && cluster.client.get(resources.serviceAccounts, { namespace: "default", name: "default" });
  await cluster.until("the cluster's start", isStarted, startTimeout);
  await started;
  if (standardStorageClass === "at-start") await pace.finish(installer.create(resources.storageClasses, standardClass(true)));
  return { cluster, plane, storage };
}
