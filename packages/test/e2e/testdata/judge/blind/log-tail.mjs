// Planted: the two newest records are acknowledged while they are still only in memory.
import { appendFileSync, readFileSync } from "node:fs";
import { broken, data, serve } from "./lib.mjs";

const file = `${data}/log`;
appendFileSync(file, "");
const items = readFileSync(file, "utf8").split("\n").filter(Boolean).map(Number);
const tail = [];
serve({
  "/read": () => items,
  "/add": ({ value }) => {
    tail.push(value);
    while (tail.length > (broken ? 2 : 0)) appendFileSync(file, `${tail.shift()}\n`, { flush: true });
    return items.push(Number(value));
  },
});
