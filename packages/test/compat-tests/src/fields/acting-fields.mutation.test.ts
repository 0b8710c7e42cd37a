// That a test shows a field acting is itself tested: with the field hidden from the place that reads it, the test has to fail.
import { FieldReads } from "./field-reads.js";
import { inPackages, type Row, readRows } from "./field-table.js";
import { type Outcome, runTests } from "./test-runs.js";

const reads = new FieldReads();
const unchanged = new Map<string, Promise<Outcome>>();

afterAll(() => reads.close());

async function problemOf({ type, field, kind, place, test, words }: Row): Promise<string | undefined> {
  const code = reads.ignoring(inPackages(place), type, field);
  // What is refused for being none of the known kinds is read by nobody.
  if (code === undefined) return kind === "acts" ? `${place} does not read it` : undefined;
  const names = kind === "acts" ? words : "";
  const before = unchanged.get(test + names) ?? runTests(test, names, { place: "base/nowhere", code: "" });
  unchanged.set(test + names, before);
  const { passed, failed } = await before;
  // Pods need root: their tests are skipped, and say so in their own suite.
  if (passed + failed.length === 0 && process.getuid?.() !== 0) return undefined;
  if (passed === 0 || failed.length > 0) return `${test} does not pass as it is: ${failed[0] ?? "nothing ran"}`;
  return (await runTests(test, names, { place, code })).failed.length > 0 ? undefined : `${test} passes though ${place} ignores it`;
}

const types = [...readRows()].filter(([type, rows]) => rows[0]?.type === type);

it.concurrent.each(types)(
  "tests notice each field of %s that is ignored",
  async (_, rows) => {
    const problems: string[] = [];
    for (const row of rows.filter(({ kind }) => kind !== "meaningless")) {
      const problem = await problemOf(row);
      if (problem !== undefined) problems.push(`${row.field}: ${problem}`);
    }
    expect(problems).toEqual([]);
  },
  900_000,
);

it("finds out a test that does not look at a field", async () => {
  const row = { type: "core.v1.Container", field: "tty", kind: "acts", place: "kubelet/src/cri/core/container-config.ts" } as const;
  const test = "kubelet/src/cri/core/cri-config.test.ts";
  expect(await problemOf({ ...row, test, words: "expands command" })).toBe(`${test} passes though ${row.place} ignores it`);
  expect(await problemOf({ ...row, field: "readinessProbe", test, words: "" })).toBe(`${row.place} does not read it`);
});
