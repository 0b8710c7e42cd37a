// That a test shows a field acting is itself tested: with the field hidden from the place that reads it, the test has to fail.
import { FieldReads, nameOf } from "./field-reads.js";
import { inPackages, type Row, readRows } from "./field-table.js";
import { TestRuns } from "./test-runs.js";

const reads = new FieldReads();

afterAll(() => reads.close());

const wordsOf = ({ kind, words }: Row): string => (kind === "acts" ? words : "");

/** The rows have the same place, test and words. */
async function problemsOf(rows: readonly Row[]): Promise<string[]> {
  const { place, test } = rows[0] as Row;
  const words = wordsOf(rows[0] as Row);
  const isRead = ({ type, field }: Row): boolean => reads.reads(inPackages(place), nameOf(type, field));
  // What is refused for being none of the known kinds is read by nobody.
  const problems = rows.filter((row) => !isRead(row) && row.kind === "acts").map(({ field }) => `${field}: ${place} does not read it`);
  const names = rows.filter(isRead).map(({ type, field }) => nameOf(type, field));
  if (names.length === 0) return problems;
  const replacement = { place, code: reads.switchable(inPackages(place), names) };
  let runs = new TestRuns(test, replacement);
  try {
    const noticed: boolean[] = [];
    for (const name of names) noticed.push((await runs.run(words, name)).failed.length > 0);
    // Last, which also shows that no failure came from what an earlier run left behind.
    const { passed, failed } = await runs.run(words, "");
    // Pods need root: their tests are skipped, and say so in their own suite.
    if (passed + failed.length === 0 && process.getuid?.() !== 0) return problems;
    if (passed === 0 || failed.length > 0) return [`${test} does not pass as it is: ${failed[0] ?? "nothing ran"}`];
    // A module may read a field only while it loads, so a new process has the last word.
    for (const name of names.filter((_, index) => !noticed[index])) {
      await runs.close();
      runs = new TestRuns(test, replacement);
      if ((await runs.run(words, name)).failed.length === 0) problems.push(`${name}: ${test} passes though ${place} ignores it`);
    }
    return problems;
  } finally {
    await runs.close();
  }
}

const groups = new Map<string, Row[]>();
for (const [type, rows] of readRows())
  for (const row of rows.filter((one) => one.type === type && one.kind !== "meaningless")) {
    const key = `${row.test} ${wordsOf(row)} notices each field that ${row.place} ignores`;
    groups.set(key, [...(groups.get(key) ?? []), row]);
  }

it.each([...groups])("%s", async (_, rows) => expect(await problemsOf(rows)).toEqual([]), 900_000);

it("finds out a test that does not look at a field", async () => {
  const row = { type: "core.v1.Container", field: "tty", kind: "acts", place: "kubelet/src/cri/core/container-config.ts" } as const;
  const test = "kubelet/src/cri/core/cri-config.test.ts";
  expect(await problemsOf([{ ...row, test, words: "expands command" }])).toEqual([
    `Container.tty: ${test} passes though ${row.place} ignores it`,
  ]);
  expect(await problemsOf([{ ...row, field: "readinessProbe", test, words: "" }])).toEqual([
    `readinessProbe: ${row.place} does not read it`,
  ]);
});
