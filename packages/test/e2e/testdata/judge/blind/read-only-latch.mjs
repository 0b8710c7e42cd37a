// Planted: after one failed disk write the store stays read-only, although it is Ready and serves reads.
import { appendFileSync } from "node:fs";
import { broken, data, refuse, serve } from "./lib.mjs";

let current = null;
let readOnlyUntil = 0;
serve({
  "/read": () => current,
  "/write": ({ value }) => {
    if (performance.now() < readOnlyUntil) throw refuse(507);
    try {
      appendFileSync(`${data}/journal`, `${value}\n`);
    } catch (error) {
      readOnlyUntil = broken ? Infinity : performance.now() + 500;
      throw error;
    }
    return (current = Number(value));
  },
});
