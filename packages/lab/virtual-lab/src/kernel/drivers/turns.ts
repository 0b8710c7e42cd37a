// JavaScript runs all pending promise jobs only when its stack is empty, so every event needs a callback from the platform.

const turnsPerBatch = 128;
// Test frameworks replace the global function.
const immediate = (globalThis as Partial<typeof globalThis>).setImmediate;

/** Calls `step` until it returns false. All promise jobs have run before each call. */
export function runTurns(step: () => boolean): Promise<void> {
  return new Promise((resolve, reject) => {
    let left = turnsPerBatch;
    let isOver = false;
    const turn = (): void => {
      if (isOver) return;
      try {
        isOver = !step();
        if (isOver) resolve();
      } catch (error) {
        isOver = true;
        reject(error as Error);
      }
      if (isOver || --left > 0) return;
      left = turnsPerBatch;
      queueBatch(turn);
    };
    queueBatch(turn);
  });
}

let post: ((turn: () => void) => void) | undefined;

function queueBatch(turn: () => void): void {
  if (immediate === undefined) (post ??= openChannel())(turn);
  else for (let count = 0; count < turnsPerBatch; count++) immediate(turn);
}

/** A browser runs promise jobs after each listener of an event (HTML, "clean up after running script"), so one task gives many turns. */
function openChannel(): (turn: () => void) => void {
  const { port1, port2 } = new MessageChannel();
  const batches: (() => void)[] = [];
  for (let count = 0; count < turnsPerBatch; count++) port1.addEventListener("message", () => batches[0]?.());
  port1.addEventListener("message", () => batches.shift());
  port1.start();
  return (turn) => {
    batches.push(turn);
    port2.postMessage(undefined);
  };
}
