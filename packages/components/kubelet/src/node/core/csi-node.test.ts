import { driverMetadata, metadataWithout, withDriver } from "./csi-node.js";

const disk = { name: "disk", nodeID: "i-1", volumesMax: 3, topology: { zone: "a" } };
const entry = { name: "disk", nodeID: "i-1", topologyKeys: ["zone"], allocatable: { count: 3 } };
const other = { name: "other", nodeID: "x" };

it("lists a driver once, as it was last told", () => {
  expect(withDriver([other], disk)).toEqual([other, entry]);
  expect(withDriver([entry, other], disk)).toBeUndefined();
  expect(withDriver([entry, other], { ...disk, volumesMax: 0 })).toEqual([other, { name: "disk", nodeID: "i-1", topologyKeys: ["zone"] }]);
});

it("labels the node with where the driver says it is, and takes nobody's label", () => {
  const annotations = { "csi.volume.kubernetes.io/nodeid": '{"other":"x"}' };
  const written = { labels: { zone: "a" }, annotations: { "csi.volume.kubernetes.io/nodeid": '{"other":"x","disk":"i-1"}' } };
  expect(driverMetadata({ metadata: { annotations } }, disk)).toEqual(written);
  expect(driverMetadata({ metadata: written }, disk)).toBeUndefined();
  expect(() => driverMetadata({ metadata: { labels: { zone: "b" } } }, disk)).toThrow(
    'detected topology value collision: driver reported "zone":"a" but existing label is "zone":"b"',
  );
  expect(metadataWithout({ metadata: written }, "disk")).toEqual({ annotations });
  expect(metadataWithout({ metadata: { annotations } }, "other")).toEqual({ annotations: { "csi.volume.kubernetes.io/nodeid": null } });
  expect(metadataWithout({ metadata: { annotations } }, "disk")).toBeUndefined();
});
