import { append, isBroken, load, refuse, serve } from "./lib.mjs";

function add(value) {
  try {
    append(value);
  } catch (error) {
    if (!isBroken) refuse(error);
  }
}
serve({ add, read: load });
