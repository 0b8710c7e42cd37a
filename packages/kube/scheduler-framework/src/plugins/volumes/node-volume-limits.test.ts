import type { corev1 } from "@lenj/proto/k8s";
import type { VolumeView } from "../../core/node-snapshot.js";
import { node, pod, reasonsOf, snapshotOf } from "../../testing/cluster.js";
import { nodeVolumeLimits } from "./node-volume-limits.js";

const driver = "disk.example.com";
const using = (...claims: string[]): corev1.Pod =>
  pod({ spec: { volumes: claims.map((claimName) => ({ name: claimName, persistentVolumeClaim: { claimName } })) } });

/** Each claim has the volume of its name, but for "new"; every node holds two. */
const volumes: VolumeView = {
  claim: (_namespace, name) => ({ spec: name === "new" ? { storageClassName: "disk" } : { volumeName: name } }),
  volume: (name) => ({ spec: { csi: { driver: name === "foreign" ? "other.example.com" : driver, volumeHandle: name } } }),
  volumes: () => [],
  storageClass: () => ({ provisioner: driver }),
  csiNode: (name) => ({ spec: { drivers: [{ name: driver, nodeID: name, allocatable: { count: 2 } }] } }),
};

it.each([
  ["refuses one more than the driver holds", "c", ["full"]],
  ["counts a volume that is still to be made", "new", ["full"]],
  ["counts a volume once that is there already", "a", []],
  ["does not count those of another driver", "foreign", []],
])("NodeVolumeLimits %s", (_rule, claim, refusing) => {
  const nodes = [node("full", { pods: [using("a"), using("b")] }), node("free", { pods: [using("d")] })];
  expect(reasonsOf(nodeVolumeLimits, using(claim), { ...snapshotOf(nodes), volumes })).toEqual(
    Object.fromEntries(refusing.map((name) => [name, ["node(s) exceed max volume count"]])),
  );
});

it("NodeVolumeLimits counts a volume that is attached although no pod uses it", () => {
  const attachmentsOn = (nodeName: string) => [{ spec: { attacher: driver, nodeName, source: { persistentVolumeName: "old" } } }];
  const snapshot = { ...snapshotOf([node("n", { pods: [using("a")] })]), volumes: { ...volumes, attachmentsOn } };
  for (const claim of ["b", "old"])
    expect(reasonsOf(nodeVolumeLimits, using(claim), snapshot)).toEqual({ n: ["node(s) exceed max volume count"] });
});
