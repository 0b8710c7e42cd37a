// The servers of the egress test, in a network namespace of that test. Arguments: a name, then "http", "udp" or "dns" with an address and a port.
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { createServer as createHTTPServer } from "node:http";
import { createServer } from "node:net";

const [name = "", ...servers] = process.argv.slice(2);

/** A name below .test, except the lab's own with a search domain, has the address 203.0.113.7. A name that begins with "long" is truncated over UDP (RFC 1035 §4.1). */
function respond(query: Buffer, isUDP: boolean): Buffer {
  const question = query.subarray(12, query.indexOf(0, 12) + 5);
  const exists = question.includes("\x04test\x00") && !question.includes("lenj");
  const isTruncated = isUDP && question.includes("long");
  const hasRecord = exists && !isTruncated && question.at(-3) === 1;
  const header = [...query.subarray(0, 2), isTruncated ? 0x83 : 0x81, exists ? 0x80 : 0x83, 0, 1, 0, hasRecord ? 1 : 0, 0, 0, 0, 0];
  return Buffer.from([...header, ...question, ...(hasRecord ? [0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 0, 0, 4, 203, 0, 113, 7] : [])]);
}

function serveUDP(address: string, port: number, answer: (message: Buffer) => Buffer | string): Promise<unknown> {
  const socket = createSocket("udp4").bind(port, address);
  socket.on("message", (message, client) => socket.send(answer(message), client.port, client.address));
  return once(socket, "listening");
}

for (const server of servers) {
  const [kind, address = "", port] = server.split(" ");
  if (kind === "udp") await serveUDP(address, Number(port), () => name);
  if (kind === "http") {
    const http = createHTTPServer(({ url }, response) => response.end(url === "/large" ? Buffer.alloc(250_000) : name));
    await once(http.listen(Number(port), address), "listening");
  }
  if (kind === "dns") {
    await serveUDP(address, Number(port), (query) => respond(query, true));
    const tcp = createServer((socket) =>
      socket
        .on("error", () => {})
        .on("data", (framed: Buffer) => {
          // glibc sends its queries for both families at once.
          for (let at = 0; at < framed.length; at += 2 + framed.readUInt16BE(at)) {
            const response = respond(framed.subarray(at + 2), false);
            socket.write(Buffer.concat([Buffer.from([0, response.length]), response]));
          }
        }),
    );
    await once(tcp.listen(Number(port), address), "listening");
  }
}
process.stdout.write("listening\n");
process.stdin.resume().on("end", () => process.exit());
