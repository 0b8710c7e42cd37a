import { queueMacrotask } from "@lenj/base/macrotask";
import type { Clock } from "./clock.js";

/** Yields to the event loop that `clock` belongs to. */
export function nextTurn(clock: Clock): Promise<void> {
  return new Promise((resolve) => (clock.nextTurn === undefined ? queueMacrotask(resolve) : clock.nextTurn(resolve)));
}
