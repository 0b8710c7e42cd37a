import { call, isBroken, isFirst, refuse, serve } from "./lib.mjs";

let state = null;
async function read() {
  if (!isFirst) state = await call("first", "/read").catch((error) => (isBroken ? state : refuse(error)));
  return state;
}
serve({ read, write: (value) => (state = value) });
