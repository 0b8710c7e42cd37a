import { lookup } from "node:dns/promises";
import { isBroken, serve } from "./lib.mjs";

let [failure, hasWorked] = [undefined, false];
async function read() {
  if (failure !== undefined) throw failure;
  await lookup("first").catch((error) => {
    if (isBroken && hasWorked) failure = error;
    throw error;
  });
  hasWorked = true;
}
serve({ read });
