import { boundProtection } from "./kinds.js";
import { type ObservedSnapshot, planSnapshot } from "./snapshot-plan.js";

it("makes a content only for a snapshot that is seen to be protected: one that is not may be gone already", () => {
  const writesFor = (finalizers: string[]): string[] | undefined =>
    planSnapshot({
      object: {
        metadata: { namespace: "default", name: "first", uid: "1", finalizers },
        spec: { source: {}, volumeSnapshotClassName: "own" },
      },
      classes: [{ metadata: { name: "own" }, driver: "lenj.dev/folder", deletionPolicy: "Delete" }],
      claim: { status: { phase: "Bound" } },
      volume: { metadata: { name: "data", annotations: { "pv.kubernetes.io/provisioned-by": "lenj.dev/folder" } } },
      content: undefined,
      nowMs: 0,
    } as ObservedSnapshot).actions?.map(({ verb, resource }) => `${verb} ${resource.resource}`);
  expect(writesFor([])).toEqual(["update volumesnapshots"]);
  expect(writesFor([boundProtection])).toEqual(["create volumesnapshotcontents"]);
});
