import { ManualClock } from "@lenj/base/testing";
import type { corev1 } from "@lenj/proto/k8s";
import type { PodVolumesPort } from "../pods/pod-ports.js";
import { StepError, VolumeError } from "./core/volume-error.js";
import { VolumeUses } from "./volume-uses.js";

const name = "lenj.dev/folder/pv";
const attached = { volumesInUse: [name], volumesAttached: [{ name, devicePath: "" }] };

/** `left`: the pods that an earlier kubelet left. */
async function start(status: corev1.NodeStatus, { left = [] as string[], mode = "ReadWriteOnce", skipsAttach = false, zone = "a" } = {}) {
  const volume = {
    metadata: { name: "pv", annotations: { "pv.kubernetes.io/provisioned-by": "lenj.dev/folder" } },
    spec: {
      accessModes: [mode],
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [{ key: "zone", operator: "In", values: ["a"] }] }] } },
    },
  };
  const volumes: Partial<PodVolumesPort> = {
    present: async () => left,
    remove: async () => {},
    async prepare(_facts, _signal, acquire) {
      await acquire?.(volume as corev1.PersistentVolume);
      return { volumes: new Map(), stale: [] };
    },
  };
  const node = { metadata: { labels: { zone } }, status };
  const options = { clock: new ManualClock(), skipsAttach, node: () => node, onChange: () => {}, retry: () => {} };
  const uses = new VolumeUses(volumes as PodVolumesPort, options);
  await uses.recall();
  const prepare = (uid: string, containerID = "") => {
    const pod = { metadata: { uid }, status: { containerStatuses: [{ containerID }] } } as corev1.Pod;
    return uses.prepare({ pod, podIPs: [], hostIPs: [], allocatable: {} }, new AbortController().signal);
  };
  return { uses, node, prepare, volumes, clock: options.clock };
}

it("keeps what an earlier kubelet used until the pods that it left are accounted for", async () => {
  const { uses } = await start(attached, { left: ["force-deleted"] });
  expect(uses.inUse).toEqual([name]);
  await uses.remove("force-deleted");
  expect(uses.inUse).toEqual([]);
});

it("sets up an attached volume only when the Node also shows it in use", async () => {
  const { uses, node, prepare } = await start({ ...attached, volumesInUse: [] });
  const prepared = prepare("a").then(() => node.status.volumesInUse);
  for (let turn = 0; turn < 20; turn++) await Promise.resolve();
  expect(uses.inUse).toEqual([name]);
  node.status = attached;
  uses.onNode();
  expect(await prepared).toEqual([name]);
});

it("leaves a ReadWriteOncePod volume to the running pod after a restart, whichever is synced first", async () => {
  const { uses, prepare } = await start(attached, { left: ["waiting", "running"], mode: "ReadWriteOncePod" });
  await expect(prepare("waiting")).rejects.toThrow("already in use by another pod");
  await prepare("running", "lenj://1");
  await expect(prepare("waiting")).rejects.toThrow("already in use by another pod");
  await uses.remove("running");
  await prepare("waiting");
});

it("waits for nothing beside upstream's controller manager", async () => {
  const { uses, prepare } = await start({}, { skipsAttach: true });
  await prepare("a");
  expect(uses.inUse).toEqual([]);
});

it("refuses a volume whose node affinity does not match, unless the pod runs already", async () => {
  const { prepare } = await start(attached, { zone: "b" });
  await expect(prepare("new")).rejects.toMatchObject({ step: "affinity", message: "no matching NodeSelectorTerms" });
  await prepare("running", "lenj://1");
});

it("does not fail for a PVC that is bound a moment later", async () => {
  const { prepare, volumes, clock } = await start(attached);
  const unbound = new VolumeError("v", "PVC is not bound", { cause: new StepError("resolve", "PVC is not bound") });
  jest.spyOn(volumes as PodVolumesPort, "prepare").mockRejectedValueOnce(unbound);
  const prepared = prepare("a");
  for (let turn = 0; turn < 20; turn++) await Promise.resolve();
  clock.advance(300);
  await expect(prepared).resolves.toMatchObject({ stale: [] });
});
