import { isBroken, serve } from "./lib.mjs";

let [state, stateTime] = [null, 0];
function write(value) {
  const time = isBroken ? Date.now() : stateTime + 1;
  if (time >= stateTime) [state, stateTime] = [value, time];
}
serve({ write, read: () => state });
