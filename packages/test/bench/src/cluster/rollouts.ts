// What a controller-manager makes of many Deployments, and of many objects whose owner goes: how long it takes, and how often it writes.
import { type ApiClient, isNotFound, type KubeObject, resources } from "@lenj/client";
import type { appsv1 } from "@lenj/proto/k8s";
import { freePort } from "@lenj/store/testing";
import { ownProgram } from "../programs.js";
import { each, untilBusy } from "./busy.js";
import type { ControlPlane, Program } from "./control-plane.js";
import { namespace } from "./workloads.js";

export const rolloutControllers = [
  "deployment-controller",
  "replicaset-controller",
  "garbage-collector-controller",
  "pod-garbage-collector-controller",
];
const stepMsMax = 900_000;
const podsPerDeployment = 5;
const podsPerNode = 100;
const deployments = { group: "apps", version: "v1", resource: "deployments" };
const replicaSets = { group: "apps", version: "v1", resource: "replicasets" };
const configMaps = { group: "", version: "v1", resource: "configmaps" };

export interface Step {
  readonly name: string;
  readonly seconds: number;
  /** Of everybody: the store's revisions. */
  readonly writes: number;
  readonly cpuSeconds: number;
  readonly residentBytes: number;
}

export interface RolloutSizes {
  readonly deployments: number;
  /** To collect, and to start with. */
  readonly objects: number;
}

/** Our scheduler, and fake nodes, for as many pods as the Deployments want while they roll. */
export async function startNodes(plane: ControlPlane, sizes: RolloutSizes): Promise<void> {
  const { kubeconfig, folder } = plane;
  plane.run("scheduler", ownProgram("scheduler"), [`--kubeconfig=${kubeconfig}`, "--leader-elect=false", "--secure-port=0"]);
  let next = 0;
  const count = Math.ceil((sizes.deployments * podsPerDeployment * 1.5) / podsPerNode);
  plane.run("fake-nodes", ownProgram("fake-nodes"), [
    ...[
      `--kubeconfig=${kubeconfig}`,
      `--nodes=${count}`,
      "--node-address-range=127.1.0.0/17",
      "--node-capacity=cpu=1000,memory=1000Gi,pods=110",
    ],
    ...[`--port=${await freePort()}`, `--healthz-port=${await freePort()}`, `--client-ca-file=${folder}/ca.crt`],
    ...[`--tls-cert-file=${folder}/server.crt`, `--tls-private-key-file=${folder}/server.key`],
  ]);
  await untilBusy(
    "the fake nodes have registered",
    stepMsMax,
    async () => (await plane.client.list(resources.nodes)).items.length === count,
  );
  // The controller that gives nodes their addresses is not among those that are measured.
  await each((await plane.client.list(resources.nodes)).items, ({ metadata }) => {
    const podCIDR = `10.${128 + Math.floor(next / 256)}.${next++ % 256}.0/24`;
    const body = { spec: { podCIDR, podCIDRs: [podCIDR] } };
    return plane.client.patch(resources.nodes, { name: metadata?.name ?? "" }, { type: "merge", body });
  });
  await plane.client.create(resources.namespaces, { metadata: { name: namespace } });
}

/** Each step is told of as soon as it has ended: a run that is broken off has still said something. */
export class ManagerMeter {
  constructor(
    readonly plane: ControlPlane,
    readonly program: Program,
    readonly onStep: (step: Step) => void,
  ) {}

  start(): void {
    const { plane, program } = this;
    const args = [`--kubeconfig=${plane.kubeconfig}`, "--leader-elect=false", ...program.args];
    // With the young generation that labs and containers give it: times and memory are then those that people get.
    if (program.path.endsWith(".js")) plane.run("manager", process.execPath, ["--max-semi-space-size=2", program.path, ...args]);
    else plane.run("manager", program.path, args);
  }

  async step(name: string, act: () => unknown, isDone: () => Promise<boolean>): Promise<void> {
    const { plane } = this;
    const [startMs, revision, cpuSeconds] = [performance.now(), await revisionOf(plane.client), plane.usage("manager").cpuSeconds];
    await act();
    await untilBusy(name, stepMsMax, isDone);
    const { cpuSeconds: now, residentBytes } = plane.usage("manager");
    const seconds = (performance.now() - startMs) / 1_000;
    this.onStep({ name, seconds, writes: (await revisionOf(plane.client)) - revision, cpuSeconds: now - cpuSeconds, residentBytes });
  }
}

/** Needs nodes. */
export async function measureRollouts(meter: ManagerMeter, sizes: RolloutSizes): Promise<void> {
  const { client } = meter.plane;
  const names = Array.from({ length: sizes.deployments }, (_, position) => `web-${position}`);
  const isRolledOut = async (): Promise<boolean> => {
    const { items } = await client.list<appsv1.Deployment>(deployments, { namespace });
    return items.every(({ metadata, status }) => status?.observedGeneration === metadata?.generation && isComplete(status));
  };
  const body = { spec: { template: { metadata: { annotations: { round: "2" } } } } };
  meter.start();
  await meter.step("Deployments created", () => each(names, (name) => client.create(deployments, deployment(name))), isRolledOut);
  await meter.step(
    "Deployments rolled",
    () => each(names, (name) => client.patch(deployments, { namespace, name }, { type: "merge", body })),
    isRolledOut,
  );
  await meter.step(
    "Deployments deleted",
    () => each(names, (name) => client.delete(deployments, { namespace, name }, { propagationPolicy: "Background" })),
    async () => (await isEmpty(client, replicaSets)) && (await isEmpty(client, resources.pods)),
  );
}

/** A start beside many objects, and what is left to do when their owner goes. */
export async function measureCollection(meter: ManagerMeter, sizes: RolloutSizes): Promise<void> {
  const { plane } = meter;
  const { client } = plane;
  await client.create(resources.namespaces, { metadata: { name: namespace } });
  const owner: KubeObject = await client.create(configMaps, { metadata: { name: "owner", namespace } });
  const ownerReferences = [{ apiVersion: "v1", kind: "ConfigMap", name: "owner", uid: owner.metadata?.uid ?? "" }];
  const owned = Array.from({ length: sizes.objects }, (_, n) => ({ metadata: { name: `owned-${n}`, namespace, ownerReferences } }));
  await plane.fill("ConfigMap", owned);
  const isSeen = async (): Promise<boolean> => (await client.list(configMaps, { namespace })).items.length > sizes.objects;
  await untilBusy("the api-server has seen all objects", stepMsMax, isSeen);
  // The last of them has no owner: it goes when the collector has read them all.
  const stray = { name: "stray", namespace };
  await client.create(configMaps, {
    metadata: { ...stray, ownerReferences: [{ apiVersion: "v1", kind: "ConfigMap", name: "gone", uid: crypto.randomUUID() }] },
  });
  await meter.step(
    "started beside the objects",
    () => meter.start(),
    () => client.get(configMaps, stray).then(() => false, isNotFound),
  );
  await meter.step(
    "objects collected",
    () => client.delete(configMaps, { namespace, name: "owner" }),
    () => isEmpty(client, configMaps),
  );
}

const isEmpty = async (client: ApiClient, resource: typeof deployments): Promise<boolean> =>
  (await client.list(resource, { namespace, limit: 1 })).items.length === 0;

const isComplete = (status: appsv1.DeploymentStatus | undefined): boolean =>
  status?.updatedReplicas === podsPerDeployment && status.availableReplicas === podsPerDeployment && status.replicas === podsPerDeployment;

async function revisionOf(client: ApiClient): Promise<number> {
  return Number((await client.list(resources.namespaces)).resourceVersion);
}

function deployment(name: string): appsv1.Deployment {
  const labels = { app: name };
  const containers = [{ name: "web", image: "web", resources: { requests: { cpu: "10m" } } }];
  return {
    metadata: { name, namespace },
    spec: {
      replicas: podsPerDeployment,
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers, terminationGracePeriodSeconds: 0 } },
    },
  };
}
