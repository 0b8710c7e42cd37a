import { MountPropagation } from "@lenj/proto/cri";
import type { corev1 } from "@lenj/proto/k8s";
import { container, pod } from "../testing/pod-fixtures.js";
import { containerDevices, containerMounts } from "./container-mounts.js";

const volumes = new Map([
  ["disk", { path: "/published/disk", isDevice: true }],
  ["image", { path: "/published/image", isDevice: true, isReadOnly: true }],
  ["directory", { path: "/srv" }],
]);
const devices = (...names: string[]): Partial<corev1.Container> => ({
  volumeDevices: names.map((name) => ({ name, devicePath: `/dev/${name}` })),
});

it("mounts each volume where and as the container says, and the pod's hosts file beside them", async () => {
  const volumeMounts: corev1.VolumeMount[] = [
    { name: "directory", mountPath: "/plain" },
    { name: "directory", mountPath: "follows", readOnly: true, mountPropagation: "HostToContainer" },
  ];
  const app = container("app", { volumeMounts, terminationMessagePath: "" });
  const input = { pod: pod({}), container: app, volumes, imageVolumes: new Map(), environment: new Map(), hostsFile: "/pod/hosts" };
  expect(await containerMounts({ runtimeHandler: () => "", runtimeFeatures: () => ({}) } as never, input)).toMatchObject([
    { containerPath: "/plain", hostPath: "/srv", readonly: false, propagation: MountPropagation.PROPAGATION_PRIVATE },
    { containerPath: "/follows", hostPath: "/srv", readonly: true, propagation: MountPropagation.PROPAGATION_HOST_TO_CONTAINER },
    { containerPath: "/etc/hosts", hostPath: "/pod/hosts" },
  ]);
});

it("shows block volumes as devices, to write where they may be written", () => {
  expect(containerDevices(container("app", devices("disk", "image")), volumes)).toEqual([
    { containerPath: "/dev/disk", hostPath: "/published/disk", permissions: "mrw" },
    { containerPath: "/dev/image", hostPath: "/published/image", permissions: "r" },
  ]);
});

it("refuses a device whose volume is missing", () =>
  expect(() => containerDevices(container("app", devices("none")), volumes)).toThrow(
    'cannot find volume "none" to pass into container "app"',
  ));
