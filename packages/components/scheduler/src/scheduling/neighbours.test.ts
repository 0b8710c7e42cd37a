// Pods whose places depend on each other.

import { resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { type ExtenderSettings, parseExtenders } from "@lenj/scheduler-framework/config";
import { pod, start, type TestLoop } from "../testing/test-loop.js";
import { Extender } from "./extender.js";

let loop: TestLoop;
afterEach(() => loop.close());

const namespace = "shop";
const small = (name: string, spec: Partial<corev1.PodSpec>): corev1.Pod => pod(name, 0, "100m", spec);

it.each([0, 2])("sends pods that share an unbound claim to one node, with %d volumes to choose from", async (volumeCount) => {
  loop = await start(["n1", "n2"]);
  const { client } = loop;
  const common = { storageClassName: "late", accessModes: ["ReadWriteOnce"] };
  const late = { metadata: { name: "late" }, provisioner: "example.com/disk", volumeBindingMode: "WaitForFirstConsumer" };
  await client.seed(resources.storageClasses, late);
  for (const name of ["n1", "n2"].slice(0, volumeCount)) {
    const spec = { ...common, capacity: { storage: "1Gi" }, hostPath: { path: "/data" } };
    await client.seed(resources.persistentVolumes, { metadata: { name }, spec, status: { phase: "Available" } } as object);
  }
  const spec = { ...common, resources: { requests: { storage: "1Gi" } } };
  await client.seed(resources.persistentVolumeClaims, { metadata: { name: "data", namespace }, spec } as object);
  const volumes = [{ name: "v", persistentVolumeClaim: { claimName: "data" } }];
  await client.seed(resources.pods, small("a", { volumes }), small("b", { volumes }));
  await loop.pass(0);
  const reserved = client.objects<corev1.PersistentVolume>(resources.persistentVolumes).filter((volume) => volume.spec?.claimRef);
  expect(reserved).toHaveLength(Math.min(volumeCount, 1));
  const [claim] = client.objects(resources.persistentVolumeClaims);
  const selected = claim?.metadata?.annotations?.["volume.kubernetes.io/selected-node"];
  if (volumeCount === 0) expect(new Set(loop.chosen)).toEqual(new Set([selected]));
});

it.each([
  ["matchLabelKeys", "x"],
  ["mismatchLabelKeys", "y"],
])("keeps the value that %s had when the pod was created", async (field, tenant) => {
  loop = await start(["n1"]);
  const { client } = loop;
  const relabel = (labels: object) => ({ type: "merge", body: { metadata: { labels } } }) as const;
  await client.patch(resources.nodes, { name: "n1" }, relabel({ host: "n1" }));
  const term = { topologyKey: "host", labelSelector: {}, [field]: ["tenant"] };
  const affinity = { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } };
  const spec = { containers: [{ name: "c", image: "web" }] };
  const create = (name: string, value: string, more = {}): Promise<unknown> =>
    client.create(resources.pods, { metadata: { name, namespace, labels: { tenant: value } }, spec: { ...spec, ...more } } as corev1.Pod);
  await create("first", "x", { affinity });
  await loop.pass(0);
  await client.patch(resources.pods, { namespace, name: "first" }, relabel({ tenant: "y" }));
  await create("repelled", tenant);
  await create("welcome", tenant === "x" ? "y" : "x");
  await loop.pass(0);
  expect(["first", "repelled", "welcome"].map((name) => loop.read(name)?.spec?.nodeName)).toEqual(["n1", undefined, "n1"]);
});

it("tries a pod again that changed while an extender was asked about it", async () => {
  const [settings] = parseExtenders([{ urlPrefix: "http://extender.test", filterVerb: "filter", nodeCacheCapable: true }], Number);
  const answers: ((answer: object) => void)[] = [];
  loop = await start(["n1"], [new Extender(settings as ExtenderSettings, () => new Promise((resolve) => answers.push(resolve)))]);
  await loop.client.seed(resources.pods, small("a", {}));
  await loop.pass(0);
  await loop.client.patch(resources.pods, { namespace, name: "a" }, { type: "merge", body: { metadata: { labels: { ok: "yes" } } } });
  await loop.pass(0);
  answers[0]?.({ NodeNames: [], FailedNodes: { n1: "not ok" } });
  await loop.pass(2_000);
  const askedCount = answers.length;
  answers[1]?.({ NodeNames: ["n1"] });
  expect(askedCount).toBe(2);
});

it("tries a pod again on a new node when its disk is taken on the others", async () => {
  loop = await start(["n1"]);
  const volumes = [{ name: "v", awsElasticBlockStore: { volumeID: "disk" } }];
  await loop.client.seed(resources.pods, small("a", { volumes, nodeName: "n1" }), small("b", { volumes }));
  await loop.pass(0);
  expect(loop.events).toEqual(["FailedScheduling b"]);
  await loop.client.seed<corev1.Node>(resources.nodes, { metadata: { name: "n2" }, status: { allocatable: { cpu: "1", pods: "1" } } });
  await loop.pass(2_000);
  expect(loop.read("b")?.spec?.nodeName).toBe("n2");
});
