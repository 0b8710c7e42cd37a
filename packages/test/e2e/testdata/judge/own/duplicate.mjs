import { randomUUID } from "node:crypto";
import { setTimeout } from "node:timers/promises";
import { call, isBroken, isFirst, serve } from "./lib.mjs";

const applied = new Set();
async function forward(value, id = randomUUID()) {
  while ((await call("second", `/add/${value}/${id}`).catch(() => false)) === false) await setTimeout(100);
}
if (isFirst) serve({ add: (value) => forward(value), read: () => call("second", "/read") });
else serve({ add: (_, id) => applied.add(isBroken ? randomUUID() : id).size, read: () => applied.size });
