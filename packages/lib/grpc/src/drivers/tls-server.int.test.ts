import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { connect } from "node:tls";
import { BurstTLSServer, handshakesPerTurn } from "./tls-server.js";

const psk = Buffer.alloc(32, 1);
const ciphers = "TLS_AES_128_GCM_SHA256";

it("begins a burst of handshakes in batches, and completes all whose clients have stayed", async () => {
  let [turn, isCounting] = [0, true];
  const count = () => isCounting && setImmediate(() => ++turn && count());
  const beganByTurn = new Map<number, number>();
  const pskCallback = () => {
    beganByTurn.set(turn, (beganByTurn.get(turn) ?? 0) + 1);
    return psk;
  };
  const server = new BurstTLSServer({ ciphers, pskCallback }).on("secureConnection", (socket) => socket.end("hello"));

  // Holds the connections back until each has its ClientHello, so that they reach the server in one turn.
  const front = createServer().listen(0, "127.0.0.1");
  await once(front, "listening");
  const { port } = front.address() as AddressInfo;
  const held: Socket[] = [];
  const replies: Promise<string>[] = [];
  for (let i = 0; i < 40; i++) {
    const client = connect({
      host: "127.0.0.1",
      port,
      ciphers,
      pskCallback: () => ({ psk, identity: "a" }),
      checkServerIdentity: () => undefined,
    });
    replies.push(client.toArray().then(String, () => ""));
    const [socket] = await once(front, "connection");
    await once(socket, "readable");
    held.push(socket);
  }
  // In turns that take no time, each batch has the smallest size.
  const now = jest.spyOn(performance, "now").mockReturnValue(0);
  count();
  for (const socket of held) server.emit("connection", socket);
  held[39]?.destroy(new Error("reset while it waited"));

  expect(await Promise.all(replies).finally(() => now.mockRestore())).toEqual([...Array(39).fill("hello"), ""]);
  expect(Math.max(...beganByTurn.values())).toBe(handshakesPerTurn.min);
  isCounting = false;
  front.close();
});
