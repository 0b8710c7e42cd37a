import type { corev1 } from "@lenj/proto/k8s";
import { pod } from "../testing/pod-fixtures.js";
import { expandOnNode } from "./claim-expansion.js";

/** A volume of 10Gi, for which the resizer has allocated 9Gi. `code`: with which the driver refuses. */
async function run({
  stage = "NodeResizeInProgress",
  storage = "9Gi",
  conditions = [] as object[],
  code = 0,
  readOnly = false,
  isRefresh = true,
}) {
  const status = {
    capacity: { storage: "1Gi" },
    allocatedResources: { storage: "9Gi" },
    allocatedResourceStatuses: { storage: stage },
    conditions,
  };
  const claim = { spec: { volumeName: "pv", resources: { requests: { storage } } }, status } as corev1.PersistentVolumeClaim;
  const patch = jest.fn().mockResolvedValue(claim);
  const record = jest.fn();
  const request = { volume: { persistentVolumeClaim: { readOnly } }, facts: { pod: pod({ nodeName: "n1" }) }, isRefresh };
  const error = await expandOnNode(
    { client: { patch } as never, clock: { wallMs: () => 0 }, record },
    request as never,
    { claim, volume: { spec: { capacity: { storage: "10Gi" } } } },
    () => (code === 0 ? Promise.resolve(true) : Promise.reject({ code, details: "no" })),
  ).catch((thrown: unknown) => thrown);
  const events = record.mock.calls.map(([kind, , , reason, message]) => `${kind} ${reason}: ${message}`);
  return { error, events, statuses: patch.mock.calls.map((call) => call[2].body.status) };
}

it("marks an expansion as in progress, then records the allocated size, and tells the pod and the PVC", async () => {
  const { statuses, events } = await run({ stage: "NodeResizePending" });
  expect(statuses).toMatchObject([{ allocatedResourceStatuses: { storage: "NodeResizeInProgress" } }, { capacity: { storage: "9Gi" } }]);
  const said = 'FileSystemResizeSuccessful: MountVolume.NodeExpandVolume succeeded for volume "pv" n1';
  expect(events).toEqual([`Pod ${said}`, `PersistentVolumeClaim ${said}`]);
});

const refusedBefore = [{ type: "NodeResizeError", status: "True" }];

it.each([
  ["the first time", "5Gi", [], "NodeResizeInProgress"],
  ["again, while the claim still requests that size", "9Gi", refusedBefore, "NodeResizeInProgress"],
  ["again, after the claim was lowered", "5Gi", refusedBefore, "NodeResizeInfeasible"],
])("an expansion that is refused %s", async (_, storage, conditions, stage) => {
  const { statuses, error } = await run({ storage, conditions, code: 7 });
  expect([statuses[0].allocatedResourceStatuses, error]).toMatchObject([{ storage: stage }, { step: "expandInUse" }]);
});

it("lets a pod start whose driver cannot expand a volume that is in use", async () => {
  const { statuses, error } = await run({ code: 9, isRefresh: false });
  expect(error).toBeUndefined();
  expect(statuses[0].conditions[0].message).toBe(
    "failed to expand pvc with Expander.NodeExpand failed to expand the volume : rpc error: code = FailedPrecondition desc = no",
  );
});

it("warns when a volume that has grown is mounted read-only", async () =>
  expect(await run({ readOnly: true, isRefresh: false })).toMatchObject({
    statuses: [],
    events: Array(2).fill(expect.stringContaining("FileSystemResizeFailed")),
  }));

it.each(["NodeResizeInfeasible", "ControllerResizeInProgress"])("leaves a claim alone in the state %s", async (stage) =>
  expect((await run({ stage })).statuses).toEqual([]),
);
