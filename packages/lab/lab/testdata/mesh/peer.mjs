// An HTTP server on port 8080 and a client that its parent directs. With a key and certificate, it uses TLS. Outside the pod, it is also a name server.
import { createSocket } from "node:dgram";
import { Resolver } from "node:dns/promises";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import http from "node:http";
import http2 from "node:http2";
import https from "node:https";
import { text } from "node:stream/consumers";

const [version, place, own, other, file] = process.argv.slice(2);
const pem = file && readFileSync(file);
const web = pem ? https : http;
const [fresh, kept] = [false, true].map((keepAlive) => new web.Agent({ keepAlive, ca: pem, checkServerIdentity: () => {} }));

const createServer = version === "1" ? web.createServer : pem ? http2.createSecureServer : http2.createServer;
const server = createServer({ key: pem, cert: pem, keepAliveTimeout: 0 }, (request, response) =>
  response.end(request.socket.remoteAddress),
);
await once(server.listen(8080, own), "listening");
if (place === "outside") {
  const answer = Buffer.from("c00c00010001000000000004c0000201", "hex");
  const names = createSocket("udp4", (query, { address, port }) => {
    const question = query.subarray(12, query.indexOf(0, 12) + 5);
    names.send([query.subarray(0, 2), Buffer.from("81800001000100000000", "hex"), question, answer], port, address);
  });
  await once(names.bind(53), "listening");
} else {
  process.setgid(1000);
  process.setuid(1000);
}

async function get(path, agent) {
  const options = { host: other, port: 8080, path, agent, signal: AbortSignal.timeout(10_000) };
  const request = web.get(options);
  const [response] = await once(request, "response");
  return `${response.statusCode} ${await text(response)}${request.reusedSocket ? " again" : ""}`;
}

let session;
async function getOverHTTP2(path, agent) {
  const isReused = agent === kept && session?.closed === false;
  const used = isReused ? session : http2.connect(`${pem ? "https" : "http"}://${other}:8080`, { ca: pem, checkServerIdentity: () => {} });
  if (agent === kept) session = used;
  const stream = used.request({ ":path": path }, { signal: AbortSignal.timeout(10_000) });
  const [headers] = await once(stream, "response");
  if (agent !== kept) used.close();
  return `${headers[":status"]} ${await text(stream)}${isReused ? " again" : ""}`;
}

function resolve(name) {
  const resolver = new Resolver({ tries: 1, timeout: 10_000 });
  resolver.setServers([other]);
  return resolver.resolve4(name).then(String);
}

process.on("message", ({ path, isKept, name }) => {
  void (name ? resolve(name) : (version === "1" ? get : getOverHTTP2)(path, isKept ? kept : fresh))
    .catch(({ code }) => code)
    .then((result) => process.send(result));
});
process.send("ready");
