// Planted: compare-and-swap compares before it queues for the write lock, so a slow disk lets two swaps win.
import { appendFile } from "node:fs/promises";
import { broken, data, refuse, serve } from "./lib.mjs";

let current = null;
let queue = Promise.resolve();
function commit(next, check) {
  const done = queue.then(async () => {
    check?.();
    await appendFile(`${data}/journal`, `${next}\n`);
    return (current = next);
  });
  queue = done.catch(() => null);
  return done;
}
serve({
  "/read": () => current,
  "/write": ({ value }) => commit(Number(value)),
  "/cas": ({ value }) => {
    const [expected, next] = JSON.parse(value);
    const compare = () => {
      if (current !== expected) throw refuse(409);
    };
    compare();
    return commit(next, broken ? undefined : compare);
  },
});
