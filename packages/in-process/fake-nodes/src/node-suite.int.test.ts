// What users see of their pods is the same on every runtime. A container's part is said twice: as a script, and for fake nodes.
// With LENJ_TEST_KUBELET=PROGRAM the same is asked of upstream's kubelet on the embedded runtime.
import { SystemClock, SystemRandom, silentLogger } from "@lenj/base";
import { describeNeeding, eventually, type Need } from "@lenj/base/testing";
import { type GroupVersionResource, type KubeObject, resources } from "@lenj/client";
import { FakeApiClient } from "@lenj/client/testing";
import { embeddedTestImage, NodeSandbox, nodeNeeds, testImage } from "@lenj/kubelet/testing";
import type { corev1 } from "@lenj/proto/k8s";
import { behaviourAnnotation, type ContainerBehaviour } from "./behaviour.js";
import { FakeNode } from "./fake-node.js";

jest.setTimeout(120_000);

type Resource = keyof typeof resources;

interface SuiteNode extends Pick<NodeSandbox, "create" | "get" | "list" | "close"> {
  deletePod(name: string): Promise<unknown>;
}

async function startInSandbox(runtime: string, kubelet = ""): Promise<SuiteNode> {
  const node = await NodeSandbox.start({ runtime, kubelet });
  return Object.assign(node, { deletePod: (name: string) => node.call("delete", "pods", "default", name) });
}

async function startFake(): Promise<SuiteNode> {
  const clock = new SystemClock();
  const client = new FakeApiClient({ clock });
  const node = new FakeNode(
    { name: "n1", addresses: ["10.200.1.1"], capacity: { cpu: "2", memory: "4Gi" } },
    { client, clock, random: new SystemRandom(), logger: silentLogger },
  );
  await node.start();
  const body = { spec: { podCIDR: "10.244.77.0/24" } };
  await until(() => client.patch(resources.nodes, { name: "n1" }, { type: "merge", body }));
  const of = (resource: Resource): GroupVersionResource => resources[resource] as GroupVersionResource;
  return {
    create: (resource, object) => client.create(of(resource), object),
    get: <T extends KubeObject>(resource: Resource, namespace: string, name: string) =>
      client.get<T>(of(resource), { namespace, name }).catch(() => undefined),
    list: async <T extends KubeObject>(resource: Resource) => [...(await client.list<T>(of(resource))).items],
    deletePod: (name) => client.delete(resources.pods, { namespace: "default", name }),
    close: () => node.close(),
  };
}

/** Tries again until nothing is thrown; after a minute rejects with what was. */
async function until(attempt: () => Promise<unknown>): Promise<void> {
  await eventually("the attempt to succeed", () => attempt().then(() => true));
}

interface Part extends Partial<corev1.Container> {
  readonly script: string;
  readonly behaviour: ContainerBehaviour;
}

const serves: Part = { script: "trap 'exit 0' TERM; while :; do sleep 0.1; done", behaviour: { stopsAfterMs: 0 } };
const exits = (code: number): Part => ({
  script: `echo -n bye > /dev/termination-log; exit ${code}`,
  behaviour: { exit: { afterMs: 10, code, message: "bye" } },
});
const failingProbe: corev1.Probe = { exec: { command: ["false"] }, periodSeconds: 1, failureThreshold: 1, timeoutSeconds: 1 };

interface Case {
  readonly says: string;
  readonly main: Part;
  readonly init?: Part;
  readonly spec?: Partial<corev1.PodSpec>;
  /** A part of the status that it comes to. */
  readonly status: object;
  readonly events: readonly string[];
}

const ended = (exitCode: number, reason: string): object[] => [{ state: { terminated: { exitCode, reason, message: "bye" } } }];
const ready = (status: string): unknown => expect.arrayContaining([expect.objectContaining({ type: "Ready", status })]);
const never = { restartPolicy: "Never" } as const;

const cases: readonly Case[] = [
  {
    says: "is ready, with an address, after its init container",
    init: exits(0),
    main: serves,
    events: ["Created", "Started"],
    status: {
      phase: "Running",
      podIP: expect.stringMatching(/^10\.244\.77\./),
      conditions: ready("True"),
      initContainerStatuses: ended(0, "Completed"),
    },
  },
  {
    says: "fails with its container's code and last words",
    main: exits(3),
    spec: never,
    events: [],
    status: { phase: "Failed", containerStatuses: ended(3, "Error") },
  },
  {
    says: "never starts after a failed init container",
    init: exits(1),
    main: serves,
    spec: never,
    events: [],
    status: { phase: "Failed", initContainerStatuses: ended(1, "Error"), containerStatuses: [{ state: { waiting: {} } }] },
  },
  {
    says: "succeeds and ends its sidecar",
    init: { ...serves, restartPolicy: "Always" },
    main: exits(0),
    spec: never,
    status: { phase: "Succeeded", initContainerStatuses: [{ state: { terminated: {} } }], containerStatuses: ended(0, "Completed") },
    events: ["Killing"],
  },
  {
    says: "backs off when its container fails again",
    main: exits(2),
    events: ["BackOff"],
    status: {
      phase: "Running",
      containerStatuses: [{ state: { terminated: { exitCode: 2 } }, lastState: { terminated: { exitCode: 2 } } }],
    },
  },
  {
    says: "is not ready while its probe fails",
    main: { ...serves, readinessProbe: failingProbe, behaviour: { stopsAfterMs: 0, fails: { afterMs: 0 } } },
    status: { phase: "Running", conditions: ready("False"), containerStatuses: [{ restartCount: 0 }] },
    events: ["Unhealthy"],
  },
  {
    says: "has a container that does not live started again",
    main: { ...serves, livenessProbe: failingProbe, behaviour: { stopsAfterMs: 0, fails: { afterMs: 0 } } },
    status: { containerStatuses: [{ lastState: { terminated: {} } }] },
    events: ["Unhealthy", "Killing"],
  },
  {
    says: "is refused where there is no room",
    main: { ...serves, resources: { requests: { cpu: "4096" } } },
    status: { phase: "Failed", reason: "OutOfcpu" },
    events: ["OutOfcpu"],
  },
  {
    says: "ends at its deadline",
    main: serves,
    spec: { activeDeadlineSeconds: 2 },
    status: { phase: "Failed", reason: "DeadlineExceeded" },
    events: ["DeadlineExceeded"],
  },
];

function podOf({ main, init, spec }: Case, name: string, image: string): corev1.Pod {
  const container = (role: string, { script, behaviour: _, ...rest }: Part): corev1.Container => ({
    name: role,
    image,
    command: ["sh", "-c", script],
    terminationMessagePath: "/dev/termination-log",
    ...rest,
  });
  const behaviour = { startsAfterMs: 0, containers: { main: main.behaviour, init: init?.behaviour } };
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name, namespace: "default", annotations: { [behaviourAnnotation]: JSON.stringify(behaviour) } },
    spec: {
      nodeName: "n1",
      restartPolicy: "Always",
      terminationGracePeriodSeconds: 2,
      containers: [container("main", main)],
      ...(init !== undefined && { initContainers: [container("init", init)] }),
      ...spec,
    },
  };
}

const upstreamKubelet = process.env["LENJ_TEST_KUBELET"];
const nodes: [string, () => Promise<SuiteNode>, string, Need[]][] = [
  ["the embedded runtime", () => startInSandbox("lenj"), embeddedTestImage, nodeNeeds("lenj")],
  ["containerd", () => startInSandbox("containerd"), testImage, nodeNeeds("containerd")],
  ["a fake node", startFake, "busybox:1", []],
];
if (upstreamKubelet !== undefined)
  nodes.push(["upstream's kubelet", () => startInSandbox("lenj", upstreamKubelet), embeddedTestImage, nodeNeeds("lenj")]);

for (const [title, start, image, needs] of nodes) describeNeeding(needs, `a pod on ${title}`, () => describePods(start, image));

function describePods(start: () => Promise<SuiteNode>, image: string): void {
  let node: SuiteNode;
  const named = cases.map((one, position) => ({ ...one, name: `p${position}` }));

  beforeAll(async () => {
    node = await start();
    await until(async () => expect(await node.get("nodes", "", "n1")).toMatchObject({ status: { conditions: ready("True") } }));
    for (const one of named) await node.create("pods", podOf(one, one.name, image));
  });
  afterAll(() => node?.close());

  it.each(named)("$says", ({ name, status, events }) =>
    until(async () => {
      expect(await node.get("pods", "default", name)).toMatchObject({ status });
      const own = (await node.list<corev1.Event>("events")).filter(({ involvedObject }) => involvedObject?.name === name);
      expect(own.map(({ reason }) => reason)).toEqual(expect.arrayContaining([...events]));
    }),
  );

  it("goes when it is deleted, whatever has become of it", async () => {
    for (const { name } of named) await node.deletePod(name);
    await until(async () => expect(await node.list("pods")).toEqual([]));
  });
}
