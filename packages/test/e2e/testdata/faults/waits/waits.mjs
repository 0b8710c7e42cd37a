import { setTimeout } from "node:timers/promises";

for (;;) {
  await setTimeout(150);
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 150);
  process.stdout.write(`${Math.floor(Date.now() / 1_000)}\n`);
}
