import { isToExpand, reportRefused } from "./claim-expansion.js";

const permissionDenied = new Error("refused", { cause: { code: 7 } });
const refusedBefore = [{ type: "NodeResizeError", status: "True" }];

it.each([
  ["the first time", "5Gi", [], "NodeResizeInProgress"],
  ["again, while the claim still requests that size", "9Gi", refusedBefore, "NodeResizeInProgress"],
  ["again, after the claim was lowered", "5Gi", refusedBefore, "NodeResizeInfeasible"],
])("an expansion that is refused %s", async (_, storage, conditions, stage) => {
  const patch = jest.fn();
  const claim = { spec: { resources: { requests: { storage } } }, status: { conditions } };
  await reportRefused({ patch } as never, claim, "9Gi", permissionDenied, new AbortController().signal);
  expect(patch.mock.calls[0][2].body.status.allocatedResourceStatuses).toEqual({ storage: stage });
});

it.each([
  ["NodeResizePending", true],
  ["NodeResizeInfeasible", false],
  ["ControllerResizeInProgress", false],
] as const)("whether the node expands a claim in the state %s", (storage, expected) =>
  expect(isToExpand({ status: { capacity: { storage: "1Gi" }, allocatedResourceStatuses: { storage } } }, "2Gi")).toBe(expected),
);
