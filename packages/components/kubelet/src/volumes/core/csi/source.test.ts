import type { corev1, storagev1 } from "@lenj/proto/k8s";
import { pod } from "../../../testing/pod-fixtures.js";
import { accessModeNumber, inlineSource, isToOwn, lifecycleProblem, persistentSource, volumeContext } from "./source.js";

const volume = (spec: Partial<corev1.PersistentVolumeSpec> = {}, csi: Partial<corev1.CSIPersistentVolumeSource> = {}) =>
  persistentSource({ metadata: { name: "pv" }, spec: { csi: { driver: "d", volumeHandle: "v", ...csi }, ...spec } }, false);
const persistent = volume({ accessModes: ["ReadWriteOnce"] }, { fsType: "ext4" }) as NonNullable<ReturnType<typeof volume>>;
const inline = inlineSource({ name: "v", csi: { driver: "d", volumeAttributes: { a: "b" } } }, pod({}), "csi-1");
const driver = (spec: storagev1.CSIDriverSpec): storagev1.CSIDriver => ({ metadata: { name: "d" }, spec });

it("has all that a persistent volume says for its driver", () => {
  const [stage, publish, expand] = ["stage", "publish", "expand"].map((name) => ({ name, namespace: "storage" }));
  const secretRefs = { nodeStageSecretRef: stage, nodePublishSecretRef: publish, nodeExpandSecretRef: expand };
  expect(volume({}, { fsType: "xfs", volumeAttributes: { a: "b" }, ...secretRefs })).toMatchObject({
    driver: "d",
    volumeHandle: "v",
    fsType: "xfs",
    attributes: { a: "b" },
    secrets: { stage, publish, expand },
  });
});

it("has all that a pod's own volume says, with secrets of the pod's namespace", () => {
  const csi = { driver: "d", fsType: "xfs", readOnly: true, nodePublishSecretRef: { name: "key" } };
  expect(inlineSource({ name: "v", csi }, pod({}), "csi-1")).toMatchObject({
    driver: "d",
    fsType: "xfs",
    isReadOnly: true,
    secrets: { publish: { name: "key", namespace: "shop" } },
  });
});

describe("lifecycleProblem()", () => {
  it.each([
    [persistent, undefined, undefined],
    [inline, undefined, 'volume mode "Ephemeral" not supported by driver d (no CSIDriver object)'],
    [inline, driver({ volumeLifecycleModes: ["Persistent", "Ephemeral"] }), undefined],
    [inline, driver({}), 'volume mode "Ephemeral" not supported by driver d (only supports ["Persistent"])'],
    [
      persistent,
      driver({ volumeLifecycleModes: ["Ephemeral"] }),
      'volume mode "Persistent" not supported by driver d (only supports ["Ephemeral"])',
    ],
  ])("of case %#", (source, about, problem) => expect(lifecycleProblem(source, about)).toBe(problem));
});

it("tells of the pod only where the driver wants that", () => {
  const told = volumeContext(inline, driver({ podInfoOnMount: true }), pod({ serviceAccountName: "app" }));
  expect(told).toMatchObject({ a: "b", "csi.storage.k8s.io/pod.name": "web", "csi.storage.k8s.io/serviceAccount.name": "app" });
  expect(volumeContext(inline, driver({}), pod({}))).toEqual({ a: "b" });
});

it.each([
  ["ReadWriteOnce", 1, 7],
  ["ReadWriteOncePod", 1, 6],
  ["ReadOnlyMany", 3, 3],
  ["ReadWriteMany", 5, 5],
])("%s is access mode %d, or %d for drivers that tell writers apart", (mode, coarse, fine) => {
  const source = { ...persistent, accessModes: [mode] };
  expect([accessModeNumber(source, false), accessModeNumber(source, true)]).toEqual([coarse, fine]);
});

describe("isToOwn()", () => {
  it.each([
    ["a group's volume with a file system type", persistent, undefined, true],
    ["one for a single pod", { ...persistent, accessModes: ["ReadWriteOncePod"] }, undefined, true],
    ["one without a type", { ...persistent, fsType: "" }, undefined, false],
    ["one that many nodes write", { ...persistent, accessModes: ["ReadWriteMany"] }, undefined, false],
    ["any, by policy File", { ...persistent, fsType: "" }, driver({ fsGroupPolicy: "File" }), true],
    ["none, by policy None", persistent, driver({ fsGroupPolicy: "None" }), false],
    ["a read-only one", { ...persistent, isReadOnly: true }, driver({ fsGroupPolicy: "File" }), false],
  ])("of %s", (_, source, about, expected) => expect(isToOwn(source, about, 2000)).toBe(expected));

  it("of a pod without a group is no", () => expect(isToOwn(persistent, undefined, undefined)).toBe(false));
});
