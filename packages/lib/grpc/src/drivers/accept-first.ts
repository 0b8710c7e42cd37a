// Lets a process accept a burst of connections before it does heavier work.
//
// libuv accepts one connection in each turn of the loop, so a busy server would need seconds for a burst. Turns stay short if the work
// that makes them long waits until a turn has accepted nothing.

/** A steady stream of connections must not starve that work. So many turns take about 10 ms. */
export const acceptingTurnsMax = 64;

/** Undefined unless connections are being accepted. */
let waiting: (() => void)[] | undefined;
let hasAccepted = false;

export function onAccepted(): void {
  hasAccepted = true;
  if (waiting !== undefined) return;
  waiting = [];
  setImmediate(endTurn, 1);
}

/** Like `setImmediate`, but later while connections are being accepted. */
export function afterAccepting(run: () => void): void {
  if (waiting === undefined) setImmediate(run);
  else waiting.push(run);
}

function endTurn(turns: number): void {
  const goesOn = hasAccepted && turns < acceptingTurnsMax;
  hasAccepted = false;
  if (goesOn) return void setImmediate(endTurn, turns + 1);
  const due = waiting ?? [];
  waiting = undefined;
  for (const run of due) run();
}
