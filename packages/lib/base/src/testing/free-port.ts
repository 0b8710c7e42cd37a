// Ports for servers that a test starts, and may start again.
//
// No port is handed out twice, even to another process and while nothing listens on it: each process reserves blocks of ports by
// listening on the first port of each block until it exits. All ports are below the kernel's range for outgoing connections.
import { once } from "node:events";
import { createServer, type Server } from "node:net";

const firstPort = 21_000;
const blockPorts = 100;
const blocks = 100;
const triesMax = 10 * blocks;

let next = 0;
let end = 0;
let claiming: Promise<void> | undefined;

/** A TCP port of 127.0.0.1 on which nothing listens now. */
export async function freePort(): Promise<number> {
  for (;;) {
    while (next >= end) {
      claiming ??= claimBlock().finally(() => {
        claiming = undefined;
      });
      await claiming;
    }
    const port = next;
    next += 1;
    const server = await listen(port);
    if (server === undefined) continue;
    server.close();
    await once(server, "close");
    return port;
  }
}

async function claimBlock(): Promise<void> {
  for (let tries = 0; tries < triesMax; tries += 1) {
    const port = firstPort + blockPorts * Math.floor(Math.random() * blocks);
    const held = await listen(port);
    if (held === undefined) continue;
    held.unref();
    next = port + 1;
    end = port + blockPorts;
    return;
  }
  throw new Error(`All ${blocks} blocks of ports from ${firstPort} on are taken`);
}

async function listen(port: number): Promise<Server | undefined> {
  const server = createServer();
  const isListening = await new Promise<boolean>((resolve) => {
    server.once("error", () => resolve(false));
    server.listen(port, "127.0.0.1", () => resolve(true));
  });
  return isListening ? server : undefined;
}
