// Looks up the Service `server` on one open socket and on new ones, until /data/enough exists. Then waits for every response.
// /data/rcode has the latest response code on the open socket.
const dgram = require("node:dgram");
const dns = require("node:dns");
const fs = require("node:fs");

const name = ["server", "default", "svc", "cluster", "local", ""].flatMap((label) => [label.length, ...Buffer.from(label)]);
const query = Buffer.from([0, 1, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0, ...name, 0, 1, 0, 1]);
let missing = 0;
const open = (onResponse) => dgram.createSocket("udp4", onResponse).on("message", () => missing--);
const kept = open((response) => fs.writeFileSync("/data/rcode", String(response[3] & 15)));

setInterval(() => {
  if (fs.existsSync("/data/enough")) return missing === 0 && process.exit();
  const fresh = open(() => fresh.close());
  for (const socket of [kept, fresh]) socket.send(query, 53, dns.getServers()[0]);
  missing += 2;
}, 100);
