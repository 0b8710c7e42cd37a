// Responds on port 9000 with the types of the faults that it can observe in its pod. As the peer, it only serves.
import { Resolver } from "node:dns/promises";
import { once } from "node:events";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { createServer, get } from "node:http";
import { text } from "node:stream/consumers";

const slowMs = 300;
const codeOf = (error) => error.code;

async function request(host, port, timeoutMs = slowMs) {
  const [response] = await once(get({ host, port, agent: false, signal: AbortSignal.timeout(timeoutMs) }), "response");
  await text(response);
  return response.statusCode;
}

const isBlocked = async (host, port) => (await request(host, port).catch(codeOf)) === "ABORT_ERR";

async function isSlow(host, port) {
  const sinceMs = performance.now();
  await request(host, port, 20_000);
  return performance.now() - sinceMs >= slowMs;
}

const usage = ["/sys/fs/cgroup/memory.current", "/sys/fs/cgroup/memory/memory.usage_in_bytes"].find(existsSync);
const observations = {
  partition: (peer) => isBlocked(peer, 1001),
  loss: (peer) => isBlocked(peer, 1002),
  delay: (peer) => isSlow(peer, 1003),
  bandwidth: (peer) => isSlow(peer, 1004),
  "http-fault": async (peer) => (await request(peer, 1005, 20_000)) === 503,
  "dns-fault": async () => (await new Resolver().resolve4("kubernetes.default.svc.cluster.local").catch(codeOf)) === "ESERVFAIL",
  pause: () => isBlocked("127.0.0.1", 9001),
  kill: async () => (await request("127.0.0.1", 9002).catch(codeOf)) === "ECONNREFUSED",
  stress: async () => Number(readFileSync(usage, "utf8")) > 128 * 2 ** 20,
  "io-fault": async () => (await (async () => writeFileSync("/data/file", "x"))().catch(codeOf)) === "ENOSPC",
  "clock-skew": async (_, nowMs) => Date.now() - nowMs > 1_800_000,
};

for (const port of [1001, 1002, 1003, 1004, 1005])
  createServer((_, response) => response.end("x".repeat(port === 1004 ? 50_000 : 1))).listen(port);
createServer(({ url }, response) => {
  const [, peer, nowMs] = url.split("/");
  const seen = Object.entries(observations).map(async ([type, observe]) => ((await observe(peer, Number(nowMs))) ? [type] : []));
  Promise.all(seen).then(
    (types) => response.end(types.flat().sort().join()),
    (error) => response.end(error.message),
  );
}).listen(9000);
