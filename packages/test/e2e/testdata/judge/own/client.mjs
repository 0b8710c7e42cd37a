// Writes to each address of $WRITE and $ALSO, and reads from $READ. The argument is the model.
import { setTimeout } from "node:timers/promises";
import { call, Refusal } from "./lib.mjs";

const [model] = process.argv.slice(2);
const { WRITE, ALSO, READ = WRITE } = process.env;
const print = (line) => process.stdout.write(`${JSON.stringify(line)}\n`);

async function operate(address, f, value) {
  print({ type: "invoke", f, value });
  const result = await call(address, `/${f}/${value}`, { timeoutMs: 2_000, agent: false }).then(
    (read) => ({ type: "ok", value: f === "read" ? read : value }),
    (error) => ({ type: error instanceof Refusal ? "fail" : "unknown", error: error.message }),
  );
  print(result);
}

process.stdin.resume();
for (let count = 0; !process.stdin.readableEnded; await setTimeout(100)) {
  for (const address of ALSO ? [WRITE, ALSO] : [WRITE])
    await operate(address, model === "register" ? "write" : "add", model === "counter" ? 1 : ++count);
  await operate(READ, "read", null);
}
