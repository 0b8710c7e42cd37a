/** Runs `run` when everything else that has come was served. */
export function nextTurn(run: () => void): void {
  setImmediate(run);
}
