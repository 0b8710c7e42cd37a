import { setImmediate as nextTurn } from "node:timers/promises";
import { acceptingTurnsMax, afterAccepting, onAccepted } from "./accept-first.js";

/** The turn in which work runs, if each of the first `turns` accepts a connection. */
async function turnOfWork(turns: number): Promise<number> {
  let hasRun = false;
  let turn = 0;
  for (; !hasRun; turn += 1) {
    if (turn < turns) onAccepted();
    if (turn === 0) afterAccepting(() => (hasRun = true));
    await nextTurn();
  }
  return turn;
}

it.each([
  ["at once without connections", 0, 1],
  ["after the first turn that accepts none", 10, 11],
  ["although connections keep arriving", 1_000, acceptingTurnsMax],
])("runs work %s", async (_, turns, expected) => expect(await turnOfWork(turns)).toBe(expected));
