// One process of an idle lab, reduced to what its failover times and Leases require: timers, one-byte messages over TLS, and fdatasync.
// Arguments: the role, the files of the CA, a certificate and its key, a data file, and the ports that it connects to. It prints its own port.
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { open } from "node:fs/promises";
import type { AddressInfo } from "node:net";
import { connect, createServer, type TLSSocket } from "node:tls";

const [role, caFile = "", certFile = "", keyFile = "", dataFile = "", ...ports] = process.argv.slice(2);
const tls = { ca: readFileSync(caFile), cert: readFileSync(certFile), key: readFileSync(keyFile) };
const log = await open(dataFile, "a");
const peers = ports.map((port) => connect({ ...tls, host: "127.0.0.1", port: Number(port) }).setNoDelay());
const isMember = role === "leader" || role === "follower";
let sentMs = 0;

/** "w" is a write, and "r" a heartbeat or a read. Resolves with the first response, which makes a quorum. */
function send(message: string): Promise<unknown> {
  sentMs = performance.now();
  return peers.length === 0 ? Promise.resolve() : new Promise((resolve) => peers.map((peer) => peer.once("data", resolve).write(message)));
}

async function serve(client: TLSSocket, message: string): Promise<void> {
  await Promise.all([send(message), isMember && message === "w" && log.write(Buffer.alloc(600)).then(() => log.datasync())]);
  client.write(".");
}

const every = (periodMs: number, message: string, silenceMs = 0): unknown =>
  setInterval(() => performance.now() - sentMs >= silenceMs && void send(message), periodMs);

for (const peer of peers) peer.on("error", () => process.exit()).resume();
// A member ticks every 200 ms. The API server reads after 500 ms of silence. The others renew a Lease.
if (isMember) every(200, "r", 390);
if (role === "apiserver") every(500, "r", 490);
if (role === "controller" || role === "kubelet") every(role === "kubelet" ? 10_000 : 2_000, "w");
const server = createServer({ ...tls, noDelay: true }, (client) =>
  client.on("error", () => {}).on("data", (message) => void serve(client, String(message))),
);
await once(server.listen(0, "127.0.0.1"), "listening");
console.log((server.address() as AddressInfo).port);
process.stdin.resume().once("end", () => process.exit());
