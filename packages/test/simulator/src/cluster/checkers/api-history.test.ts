import { type APIOperation, checkAPIHistory } from "./api-history.js";

type Result = Pick<APIOperation, "verb" | "outcome"> & { readonly count?: number };

/** A create, then the steps one after another. The operations of one step overlap, and updates are based on the created object. */
function historyOf(...steps: readonly (readonly Result[])[]): APIOperation[] {
  const created: Result = { verb: "create", outcome: "OK", count: 1 };
  return [[created], ...steps].flatMap((step, position) =>
    step.map(({ count, ...result }, number) => ({
      id: position * 10 + number,
      client: "test",
      calledAt: position * 2,
      basedOn: { creator: 0, count: 1 },
      ...result,
      ...(result.outcome !== undefined && { returnedAt: position * 2 + 1 }),
      returned: count === undefined ? undefined : { creator: 0, count },
    })),
  );
}

const won: Result = { verb: "update", outcome: "OK", count: 2 };
const lost: Result = { verb: "update", outcome: "Conflict" };
const deleted: Result = { verb: "delete", outcome: "OK" };
const read = (count: number): Result => ({ verb: "get", outcome: "OK", count });

describe("checkAPIHistory()", () => {
  it.each([
    ["one of two updates wins", "linearizable", [[won, lost], [read(2)]]],
    ["an unknown update wins", "linearizable", [[{ verb: "update" }, lost]]],
    ["an unknown patch takes effect late", "linearizable", [[{ verb: "patch" }], [read(1)], [read(2)]]],
    ["two updates win", "violation", [[won, won]]],
    ["an update that took effect is a conflict", "violation", [[lost], [read(2)]]],
    ["a patch is applied twice", "violation", [[{ verb: "patch", outcome: "OK", count: 3 }]]],
    ["two deletions succeed", "violation", [[deleted, deleted]]],
    ["a deletion that took effect finds nothing", "violation", [[{ verb: "delete", outcome: "NotFound" }]]],
    ["a read is stale", "violation", [[won], [read(1)]]],
  ] as const)("%s: %s", (_name, verdict, steps) => {
    expect(checkAPIHistory(historyOf(...steps))).toBe(verdict);
  });
});
