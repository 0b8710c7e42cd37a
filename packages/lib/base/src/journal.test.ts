import { Journal } from "./journal.js";
import { ManualClock } from "./testing/index.js";

function journalOf(clock: ManualClock, values: readonly number[]): Journal<number, { value: number }> {
  const journal = new Journal(clock, 3, (value: number) => ({ value }));
  for (const value of values) journal.append(value);
  return journal;
}

it("keeps the newest entries, and continues after a cursor", () => {
  const journal = journalOf(new ManualClock(), [1, 2, 3, 4]);
  const { entries, cursor } = journal.read();
  expect(entries.map(({ value }) => value)).toEqual([2, 3, 4]);
  expect(journal.read(cursor).entries).toEqual([]);
  journal.append(5);
  expect(journal.read(cursor).entries).toMatchObject([{ value: 5 }]);
});

it("reads from the start with the cursor of an earlier process, or an invalid one", () => {
  const clock = new ManualClock();
  const { cursor } = journalOf(clock, [1, 2]).read();
  clock.advance(1);
  const restarted = journalOf(clock, [7]);
  for (const given of [cursor, "x", restarted.read().cursor.replace(/1$/, "-5")])
    expect(restarted.read(given).entries).toMatchObject([{ value: 7 }]);
});
