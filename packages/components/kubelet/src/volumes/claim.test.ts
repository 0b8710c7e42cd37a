import { resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import type { APIObjects, ReadyVolume } from "../pods/pod-ports.js";
import { container, pod } from "../testing/pod-fixtures.js";
import { claimPlugin } from "./claim.js";

const claim: corev1.PersistentVolumeClaim = { metadata: { name: "data" }, spec: { volumeName: "pv" }, status: { phase: "Bound" } };

/** `isBlock`: what the node has at the volume's path. */
function setUp(
  spec: corev1.PersistentVolumeSpec,
  { readOnly = false, isBlock = false, isThere = true, machine = {}, annotations = {}, using = {} } = {},
): Promise<ReadyVolume> {
  const volume = { metadata: { name: "pv", annotations }, spec };
  const objects = {
    get: async (gvr: unknown, _: string, name: string) => (gvr === resources.persistentVolumes ? volume : { data: claim }[name]),
  } as unknown as APIObjects;
  const preparePath = async (_: string, type?: string) => (isThere || type === undefined ? isBlock : Promise.reject(new Error("no")));
  return claimPlugin({ objects, preparePath, host: machine as never }).setUp({
    volume: { name: "v", persistentVolumeClaim: { claimName: "data", readOnly } },
    facts: { pod: pod(using), podIPs: [], hostIPs: [], allocatable: {} },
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
  ["a directory for a device", { local: { path: "/srv" }, volumeMode: "Block" }, "/srv is not a block device"],
  ["a hostPath as a device", { hostPath: { path: "/dev/sdb" }, volumeMode: "Block" }, "no volume plugin matched"],
  ["storage that nothing here mounts", { nfs: { server: "files", path: "/" } }, 'volume "pv" err=no volume plugin matched'],
])("refuses %s", (_, spec, message) => expect(setUp(spec)).rejects.toThrow(message));

it("refuses a volume that is bound to another claim", () =>
  expect(setUp({ local: { path: "/disk" }, claimRef: { uid: "other" } })).rejects.toThrow("does not point to claim.UID"));

it("records the new size of a local directory in the claim", async () => {
  const patch = jest.fn();
  const spec = { local: { path: "/disk" }, capacity: { storage: "0" } };
  const { recheck } = await setUp(spec, { machine: { client: { patch }, record: () => {} } });
  await recheck?.(new AbortController().signal);
  expect(patch).not.toHaveBeenCalled();
  spec.capacity.storage = "2Gi";
  await recheck?.(new AbortController().signal);
  expect(patch.mock.calls[0][2].body.status).toEqual({ capacity: { storage: "2Gi" }, conditions: [], allocatedResourceStatuses: null });
});

it("says that the path of a local volume does not exist", () =>
  expect(setUp({ local: { path: "/disk" } }, { isThere: false })).rejects.toMatchObject({
    step: "path",
    message: 'path "/disk" does not exist',
  }));

it("refuses a volume that a container uses in the other mode, before any container is created", () => {
  const using = { containers: [container("app", { volumeDevices: [{ name: "v", devicePath: "/dev/v" }] })] };
  const message = "volume v has volumeMode Filesystem, but is specified in volumeDevices";
  return expect(setUp({ local: { path: "/disk" } }, { using })).rejects.toMatchObject({ step: "resolve", message });
});

it("takes mount options from the beta annotation, and warns if another pod keeps the volume's group", async () => {
  const [mount, record] = [jest.fn().mockResolvedValue(1000), jest.fn()];
  const annotations = { "volume.beta.kubernetes.io/mount-options": "noatime,nodev" };
  const using = { securityContext: { fsGroup: 2000 } };
  await setUp({ local: { path: "/disk" } }, { annotations, using, machine: { fileSystems: { mount }, record } });
  expect(mount.mock.calls[0][0].mountOptions).toEqual(["noatime", "nodev"]);
  expect(record.mock.calls[0][3]).toBe("AlreadyMountedVolume");
});
