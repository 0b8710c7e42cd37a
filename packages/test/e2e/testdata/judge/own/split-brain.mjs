import { append, call, isBroken, isFirst, load, serve } from "./lib.mjs";

async function add(value) {
  if (isFirst) return append(value);
  await call("first", `/add/${value}`, { agent: false }).catch((error) => (isBroken ? append(value) : Promise.reject(error)));
}
serve({ add, read: load });
