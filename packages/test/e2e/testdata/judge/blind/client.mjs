// Prints a history of the workload in its argument: set, counter, register or cas. 409 and 507 mean "had no effect".
import { call, log, sleep } from "./lib.mjs";

const workload = process.argv[2];
const writeTo = process.env.STORE ?? "127.0.0.1:8080";
const readFrom = process.env.REPLICA ?? writeTo;
const input = { open: true };
process.stdin.on("end", () => (input.open = false)).resume();
let sent = 0;

async function operate(thread, f, value, pause = 0) {
  await sleep(pause);
  const print = (fields) => log(JSON.stringify({ process: thread, f, value, ...fields }));
  const url = `http://${f === "read" ? readFrom : writeTo}/${f}?id=${++sent}&value=${encodeURIComponent(JSON.stringify(value))}`;
  print({ type: "invoke" });
  const { status, text } = await call(url, 3000).catch((error) => ({ text: error.message }));
  if (status === 200) print({ type: "ok", value: f === "read" ? JSON.parse(text) : value });
  else if (f === "cas" && status === 409) print({ type: "fail" });
  else print({ type: f === "read" || status === 409 || status === 507 ? "fail" : "unknown", error: text || "no answer" });
  return status === 200;
}

for (let n = 10; input.open; n += 10) {
  if (workload === "set" || workload === "counter") await operate(0, "add", workload === "set" ? n : 1, 120);
  else await operate(0, "write", n, 120);
  if (workload === "cas") await Promise.all([operate(0, "cas", [n, n + 1], 100), operate(1, "cas", [n, n + 2], 200)]);
  await operate(0, "read", null, 120);
}
for (let tries = 0; tries < 10; tries++) if (await operate(0, "read", null, 300)) break;
