// Sends back what it gets, plain and over TLS; prints both ports. Arguments: the files of a certificate and of its key.
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { createServer as createSecureServer } from "node:tls";

const [cert, key] = process.argv.slice(2).map((file) => readFileSync(file));
const echo = (socket: Socket): void =>
  void socket
    .setNoDelay()
    .on("data", (bytes) => socket.write(bytes))
    .on("error", () => socket.destroy());
const servers = [createServer(echo), createSecureServer({ cert, key }, echo)];
await Promise.all(servers.map((server) => once(server.listen(0, "127.0.0.1"), "listening")));
console.log(JSON.stringify(servers.map((server) => (server.address() as AddressInfo).port)));
process.stdin.resume().once("end", () => process.exit());
