// Pods and nodes that are deleted while the scheduler works on them.
import { resources } from "@lenj/client";
import type { Emulation } from "@lenj/component-base/emulation";
import type { corev1 } from "@lenj/proto/k8s";
import { pod, start, type TestLoop } from "../testing/test-loop.js";

let loop: TestLoop;
afterEach(() => loop.close());

const key = { namespace: "shop", name: "a" };
const preBind = 'running PreBind plugin "VolumeBinding": binding volumes:';

async function waitForVolume(emulation?: Emulation): Promise<void> {
  loop = await start(["n1"], [], [], emulation);
  const late = { metadata: { name: "late" }, provisioner: "example.com/disk", volumeBindingMode: "WaitForFirstConsumer" };
  await loop.client.seed(resources.storageClasses, late);
  const spec = { storageClassName: "late", accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
  await loop.client.seed(resources.persistentVolumeClaims, { metadata: key, spec } as object);
  await loop.client.seed(resources.pods, pod("a", 0, "100m", { volumes: [{ name: "v", persistentVolumeClaim: { claimName: "a" } }] }));
  await loop.pass(0);
}

it("reports a pod that is deleted while it waits for its volume", async () => {
  await waitForVolume();
  await loop.client.delete(resources.pods, key);
  await loop.pass(100);
  expect(loop.notes).toEqual([`${preBind} pod does not exist any more: pod "a" not found`]);
});

it("stops waiting for a volume on a node that is deleted", async () => {
  await waitForVolume();
  await loop.client.delete(resources.nodes, { name: "n1" });
  await loop.pass(100);
  expect(loop.notes[0]).toBe(`${preBind} failed to get node "n1": node "n1" not found`);
});

it("nominates no node for a waiting pod in a release without the gate", async () => {
  await waitForVolume({ release: "1.34", gates: {} });
  expect([loop.chosen, loop.read("a")?.status?.nominatedNodeName]).toEqual([["n1"], undefined]);
});

it("reports a binding that comes after the pod's deletion", async () => {
  loop = await start(["n1"]);
  const { client, link } = loop;
  const create = link.create.bind(link);
  link.create = (resource, object, options) => client.delete(resources.pods, key).then(() => create(resource, object, options));
  await client.seed(resources.pods, pod("a", 0));
  await loop.pass(0);
  expect(loop.notes).toEqual(['running Bind plugin "DefaultBinder": pods "a" not found']);
});

it("skips a terminating pod when its turn comes", async () => {
  loop = await start(["n0"]);
  const { client } = loop;
  await client.seed(resources.pods, { ...pod("a", 0, "2"), metadata: { ...key, finalizers: ["example.com/hold"] } });
  await loop.pass(0);
  await client.delete(resources.pods, key);
  await loop.pass(20_000);
  expect(loop.notes).toHaveLength(1);
  await client.seed<corev1.Node>(resources.nodes, { metadata: { name: "n1" }, status: { allocatable: { cpu: "2", pods: "1" } } });
  await loop.pass(20_000);
  expect(loop.notes.slice(1)).toEqual(["skip schedule deleting pod: shop/a"]);
});
