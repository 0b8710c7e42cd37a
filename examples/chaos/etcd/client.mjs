// Reads, writes and swaps one etcd key through every member, and prints each operation for Lenj.
import { setTimeout as sleep } from "node:timers/promises";

const members = [process.env.ETCD_0, process.env.ETCD_1, process.env.ETCD_2];
const serializable = process.argv.includes("--serializable");
const encode = (value) => btoa(JSON.stringify(value));
const key = encode("register");
let counter = 0;
let lastSeen = 0;
let isRunning = true;
process.stdin.resume().on("end", () => (isRunning = false));

async function call(member, method, request) {
  const response = await fetch(`http://${member}/v3/kv/${method}`, {
    method: "POST",
    body: JSON.stringify(request),
    signal: AbortSignal.timeout(1000),
  });
  const body = await response.json();
  if (!response.ok) throw new Error(body.message);
  return body;
}

const operations = {
  async read(member) {
    const { kvs } = await call(member, "range", { key, serializable });
    lastSeen = kvs ? JSON.parse(atob(kvs[0].value)) : null;
    return { type: "ok", value: lastSeen };
  },
  async write(member, value) {
    await call(member, "put", { key, value: encode(value) });
    return { type: "ok" };
  },
  async cas(member, [expected, value]) {
    const compare = [{ key, target: "VALUE", value: encode(expected) }];
    const { succeeded } = await call(member, "txn", { compare, success: [{ requestPut: { key, value: encode(value) } }] });
    return { type: succeeded ? "ok" : "fail" };
  },
};

async function work(member, name, functions) {
  while (isRunning) {
    const f = functions[Math.floor(Math.random() * functions.length)];
    const value = f === "read" ? null : f === "write" ? ++counter : [lastSeen, ++counter];
    console.log(JSON.stringify({ process: name, type: "invoke", f, value }));
    // After an error, a write may still take effect.
    const result = await operations[f](member, value).catch((error) => ({ type: "unknown", error: error.message }));
    console.log(JSON.stringify({ process: name, f, ...result }));
    await sleep(Math.random() * 200);
  }
}

await Promise.all(members.flatMap((member, n) => [work(member, `reader-${n}`, ["read"]), work(member, `writer-${n}`, ["write", "cas"])]));
