import { isBroken, load, serve } from "./lib.mjs";

let failure;
function read() {
  try {
    if (failure === undefined || !isBroken) return load();
  } catch (error) {
    failure = error;
  }
  throw failure;
}
serve({ read });
