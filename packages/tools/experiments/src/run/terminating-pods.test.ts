import { TerminatingPods } from "./terminating-pods.js";

const podOf = (name: string, state: object = { running: {} }, isDeleted = true) => ({
  metadata: { namespace: "shop", name, uid: name, ...(isDeleted && { deletionTimestamp: "2027-01-01T00:00:00Z" }) },
  status: { containerStatuses: [{ name: "app", state }] },
});

it("waits for the pods that were deleted during the run, and a little longer", () => {
  let nowMs = 0;
  const pods = new TerminatingPods([podOf("earlier"), podOf("old", undefined, false)] as never, () => nowMs);
  pods.onListed([podOf("earlier"), podOf("exited", { terminated: {} }), podOf("new", undefined, false)] as never);
  expect(pods.isWaiting).toBe(false);
  pods.onListed([podOf("old")] as never);
  expect(pods.describe()).toEqual([expect.stringContaining("pod shop/old was still Terminating")]);
  pods.onListed([]);
  expect([pods.isWaiting, pods.describe()]).toEqual([true, []]);
  nowMs = 5_000;
  expect(pods.isWaiting).toBe(false);
});
