import { resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import type { APIObjects, ReadyVolume } from "../pods/pod-ports.js";
import { pod } from "../testing/pod-fixtures.js";
import { claimPlugin } from "./claim.js";

const claim: corev1.PersistentVolumeClaim = { metadata: { name: "data" }, spec: { volumeName: "pv" }, status: { phase: "Bound" } };

/** `isBlock`: what the node has at the volume's path. */
function setUp(spec: corev1.PersistentVolumeSpec, { readOnly = false, isBlock = false, machine = {} } = {}): Promise<ReadyVolume> {
  const volume = { metadata: { name: "pv" }, spec };
  const objects = {
    get: async (gvr: unknown, _: string, name: string) => (gvr === resources.persistentVolumes ? volume : { data: claim }[name]),
  } as unknown as APIObjects;
  return claimPlugin({ objects, preparePath: async () => isBlock, host: machine as never }).setUp({
    volume: { name: "v", persistentVolumeClaim: { claimName: "data", readOnly } },
    facts: { pod: pod({}), podIPs: [], hostIPs: [], allocatable: {} },
    directory: "/volumes/v",
    signal: new AbortController().signal,
  });
}

it("is the path that the persistent volume names, as the pod wants it", async () => {
  const same = { isDevice: false, claim: { name: "data", isVolatile: false } };
  expect(await setUp({ hostPath: { path: "/srv" } })).toEqual({ path: "/srv", isReadOnly: false, ...same });
  expect(await setUp({ local: { path: "/disk" } }, { readOnly: true })).toEqual({ path: "/disk", isReadOnly: true, ...same });
  expect(await setUp({ local: { path: "/dev/sdb" }, volumeMode: "Block" }, { isBlock: true })).toMatchObject({
    isDevice: true,
    claim: { obstacle: "it is a block device" },
  });
});

it("mounts a local disk with the file system that its volume names", async () => {
  const mount = jest.fn();
  await setUp({ local: { path: "/dev/sdb", fsType: "xfs" } }, { isBlock: true, machine: { fileSystems: { mount } } });
  expect(mount.mock.calls).toMatchObject([[{ path: "/dev/sdb", kind: "device", fsType: "xfs" }, "/volumes/v"]]);
});

it.each<[string, corev1.PersistentVolumeSpec, string]>([
  [
    "mount options that a directory cannot have",
    { hostPath: { path: "/srv" }, mountOptions: ["noatime"] },
    "mount options are not supported",
  ],
  ["a directory for a device", { hostPath: { path: "/srv" }, volumeMode: "Block" }, "/srv is not a block device"],
  ["storage that nothing here mounts", { nfs: { server: "files", path: "/" } }, 'no volume plugin matched for persistent volume "pv"'],
])("refuses %s", (_, spec, message) => expect(setUp(spec)).rejects.toThrow(message));

it("refuses a volume that is bound to another claim", () =>
  expect(setUp({ local: { path: "/disk" }, claimRef: { uid: "other" } })).rejects.toThrow("does not point to claim.UID"));

it("records the new size of a local directory in the claim", async () => {
  const patch = jest.fn();
  const spec = { local: { path: "/disk" }, capacity: { storage: "0" } };
  const { recheck } = await setUp(spec, { machine: { client: { patch } } });
  await recheck?.(new AbortController().signal);
  expect(patch).not.toHaveBeenCalled();
  spec.capacity.storage = "2Gi";
  await recheck?.(new AbortController().signal);
  expect(patch.mock.calls[0][2].body.status).toEqual({ capacity: { storage: "2Gi" }, conditions: [], allocatedResourceStatuses: null });
});
