import { append, isBroken, load, refuse, serve } from "./lib.mjs";

let failure;
function add(value) {
  try {
    if (failure === undefined || !isBroken) return append(value);
  } catch (error) {
    failure = error;
  }
  refuse(failure);
}
serve({ add, read: load });
