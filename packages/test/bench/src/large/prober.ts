// A worker thread that reads and writes a small object, so that the client of the large request cannot delay it.
// It probes from one message to the next, and responds to the second with the longest latency in milliseconds.
import { on } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { type MessagePort, parentPort, workerData } from "node:worker_threads";
import { Client, type Request, type Target } from "./client.js";

/** Between a response and the next request: a stall is underestimated by at most this. */
const pauseMs = 5;
const path = "/api/v1/namespaces/default/configmaps";
const port = parentPort as MessagePort;
const messages = on(port, "message");
const client = new Client(workerData as Target);
let writes = 0;
let isProbing = false;

const body = (): string => JSON.stringify({ metadata: { name: "probe" }, data: { writes: String(writes++) } });
const read = (): Request => ({ path: `${path}/probe` });
const write = (): Request => ({ ...read(), method: "PUT", body: body() });

async function probe(requestOf: () => Request): Promise<number> {
  let longestMs = 0;
  while (isProbing) {
    const startMs = performance.now();
    await client.send(requestOf());
    longestMs = Math.max(longestMs, performance.now() - startMs);
    await sleep(pauseMs);
  }
  return longestMs;
}

await client.send({ path, method: "POST", body: body() });
await client.send(read());
await client.send(write());
port.postMessage("ready");
for (;;) {
  await messages.next();
  isProbing = true;
  const probes = Promise.all([probe(read), probe(write)]);
  await messages.next();
  isProbing = false;
  port.postMessage(Math.max(...(await probes)));
}
