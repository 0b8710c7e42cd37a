import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { SystemClock } from "@lenj/base";
import { resources } from "../../resources.js";
import { GrpcApiClient } from "./grpc-api-client.js";

/** Ten seconds take a quarter of one. */
class QuickClock extends SystemClock {
  override after(ms: number, callback: () => void) {
    return super.after(ms / 40, callback);
  }
}

it.each(["http", "https"])("gives up on an %s server that accepts and says nothing, and connects again", async (scheme) => {
  const sockets: Socket[] = [];
  const server = createServer((socket) => sockets.push(socket.on("error", () => {})));
  await once(server.listen(0, "127.0.0.1"), "listening");
  const grpcServer = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const client = new GrpcApiClient({ server: `${scheme}://${grpcServer}`, grpcServer, namespace: "default" }, new QuickClock());
  const watch = () => client.watch(resources.configMaps, {})[Symbol.asyncIterator]().next();
  try {
    await expect(watch()).rejects.toThrow("UNAVAILABLE");
    await Promise.all([once(server, "connection"), expect(watch()).rejects.toThrow("UNAVAILABLE")]);
  } finally {
    await client.close();
    for (const socket of sockets) socket.destroy();
    server.close();
  }
});
