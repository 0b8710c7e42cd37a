import { once } from "node:events";
import { connect, createServer, type Socket } from "node:net";
import { temporaryDirectory } from "../testing/index.js";
import { isConnecting, listen, receive, relay, send } from "./connections.js";

/** Both ends of a new connection, by TCP or by a Unix socket at `path`. */
async function openPair(path?: string): Promise<[Socket, Socket]> {
  const server = createServer({ allowHalfOpen: true });
  const near = path === undefined ? connect(await listen(server), "127.0.0.1") : server.listen(path) && connect(path);
  const [[far]] = await Promise.all([once(server, "connection"), once(near, "connect")]);
  server.close();
  return [near, far];
}

async function openRelay(path?: string) {
  const [[client, front], [back, server]] = [await openPair(), await openPair(path)];
  for (const end of [client, server]) end.on("error", () => {});
  return { client, server, front, done: relay(front, back) };
}

async function countBytes(socket: Socket): Promise<number> {
  let count = 0;
  for await (const chunk of receive(socket)) count += chunk.length;
  return count;
}

it.each([0, 6, 8_000_000])("delivers the whole response to a client that has stopped sending after %i bytes", async (bytes) => {
  const { client, server, done } = await openRelay();
  client.end(Buffer.alloc(bytes));
  server.end(Buffer.alloc((await countBytes(server)) + 1));
  expect(await countBytes(client)).toBe(bytes + 1);
  await done;
});

it.each([
  ["client", "server"],
  ["server", "client"],
] as const)("passes on a reset of the %s, after the data before it", async (from, to) => {
  const ends = await openRelay();
  await send(ends[from], Buffer.from("last words"));
  ends[from].resetAndDestroy();
  let text = "";
  const read = async () => {
    for await (const chunk of receive(ends[to])) text += chunk;
  };
  await expect(read()).rejects.toMatchObject({ code: "ECONNRESET" });
  expect(text).toBe("last words");
  await ends.done;
});

it("loses nothing before a FIN when the client writes to a server that has gone", async () => {
  const { client, server, done } = await openRelay(`${temporaryDirectory()}/socket`);
  const response = countBytes(client);
  server.end(Buffer.alloc(100_000), () => server.destroy());
  expect(await response).toBe(100_000);
  await send(client, Buffer.alloc(8_000_000));
  client.end();
  await done;
});

it("resets the other side of a connection that its owner destroys", async () => {
  const { client, server, front, done } = await openRelay();
  front.destroy();
  await expect(countBytes(server)).rejects.toMatchObject({ code: "ECONNRESET" });
  await done;
  client.destroy();
});

it("closes a Unix socket, which has no reset", async () => {
  const { client, server, done } = await openRelay(`${temporaryDirectory()}/socket`);
  client.resetAndDestroy();
  expect(await countBytes(server)).toBe(0);
  await done;
  server.destroy();
});

it("resets the client of a server that refuses", async () => {
  const server = createServer();
  const port = await listen(server);
  expect(await isConnecting(connect(port, "127.0.0.1"))).toBe(true);
  server.close();
  expect(await isConnecting(connect(port, "127.0.0.1"))).toBe(false);
  const [client, front] = await openPair();
  const done = relay(front, connect(port, "127.0.0.1"));
  await expect(countBytes(client.on("error", () => {}).end("request"))).rejects.toMatchObject({ code: "ECONNRESET" });
  await done;
});
