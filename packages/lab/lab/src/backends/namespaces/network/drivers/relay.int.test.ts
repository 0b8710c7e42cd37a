import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";
import { receive } from "../../../../host/drivers/connections.js";
import { relay } from "./relay.js";

async function portOf(server: Server): Promise<number> {
  await once(server.listen(0, "127.0.0.1"), "listening");
  return (server.address() as AddressInfo).port;
}

async function countBytes(socket: Socket): Promise<number> {
  let count = 0;
  for await (const chunk of receive(socket)) count += chunk.length;
  return count;
}

it.each([0, 6, 4_000_000])("delivers the whole response to a client that has stopped sending after %i bytes", async (bytes) => {
  const backend = createServer(
    { allowHalfOpen: true },
    (socket) => void countBytes(socket).then((count) => socket.end(Buffer.alloc(count + 1))),
  );
  const [front, port] = [createServer(), await portOf(backend)];
  const close = relay(front, async () => ({ address: "127.0.0.1", port }));
  try {
    expect(await countBytes(connect(await portOf(front), "127.0.0.1").end(Buffer.alloc(bytes)))).toBe(bytes + 1);
  } finally {
    close();
    await once(backend.close(), "close");
  }
});
