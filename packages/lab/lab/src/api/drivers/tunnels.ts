// Connections to addresses inside a lab for programs outside of it, by HTTP's CONNECT.
import { request } from "node:http";
import { connect, type Socket } from "node:net";
import type { Duplex } from "node:stream";
import type { ServiceProxy } from "../lab-client.js";

/** Answers a CONNECT to `address`. `tunnels`: those that are open. */
export function openTunnel(address: string, socket: Duplex, tunnels: Set<Socket>): void {
  const [, host = "", port = ""] = /^(\d+\.\d+\.\d+\.\d+):(\d+)$/.exec(address) ?? [];
  if (host === "") {
    socket.end("HTTP/1.1 400 Bad Request\r\n\r\n");
    return;
  }
  const inside = connect({ host, port: Number(port), noDelay: true });
  tunnels.add(inside);
  inside.once("close", () => {
    tunnels.delete(inside);
    // What the server sent last may still be buffered.
    socket.end(() => socket.destroy());
  });
  let isOpen = false;
  inside.once("connect", () => {
    isOpen = true;
    socket.write("HTTP/1.1 200 OK\r\n\r\n");
    inside.pipe(socket);
    socket.pipe(inside);
  });
  inside.once("error", (error: NodeJS.ErrnoException) => {
    if (!isOpen) socket.end(`HTTP/1.1 502 ${error.code ?? "Failed"}\r\n\r\n`);
  });
  socket.once("error", () => inside.destroy());
  socket.once("close", () => inside.destroy());
}

/** A connection to `address` inside the lab. Rejects with the code that connecting failed with. */
export function connectInside(server: ServiceProxy["server"], address: string, signal: AbortSignal): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const call = request({ ...server, method: "CONNECT", path: address, signal });
    call.once("connect", (response, socket, head) => {
      if (response.statusCode === 200) {
        // Some servers speak first.
        if (head.length > 0) socket.unshift(head);
        resolve(socket);
        return;
      }
      socket.destroy();
      reject(new Error(response.statusMessage ?? "not connected"));
    });
    call.once("error", reject);
    call.end();
  });
}
