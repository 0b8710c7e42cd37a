import { append, isBroken, load, serve } from "./lib.mjs";

const buffer = [];
serve({
  add: (value) => buffer.push(value) > (isBroken ? 3 : 0) && append(buffer.shift()),
  read: () => [...load(), ...buffer],
});
