import { once } from "node:events";
import { type AddressInfo, connect as connectPlain } from "node:net";
import { connect } from "node:tls";
import { TLSServer } from "./tls-server.js";

const psk = Buffer.alloc(32, 1);
const ciphers = "TLS_AES_128_GCM_SHA256";
const host = "127.0.0.1";

async function listen(handshakeTimeout: number): Promise<{ server: TLSServer; port: number }> {
  const server = new TLSServer({ ciphers, pskCallback: () => psk, handshakeTimeout });
  server.on("secureConnection", (socket) => socket.end("hello"));
  await once(server.listen(0, host), "listening");
  return { server, port: (server.address() as AddressInfo).port };
}

it("completes a burst of handshakes, beside clients that reset their connections", async () => {
  const { server, port } = await listen(60_000);
  const replies = Array.from({ length: 40 }, () => {
    const leaving = connectPlain(port, host, () => leaving.resetAndDestroy());
    const client = connect({ host, port, ciphers, pskCallback: () => ({ psk, identity: "a" }), checkServerIdentity: () => undefined });
    return client.toArray().then(String);
  });
  expect(await Promise.all(replies)).toEqual(Array(40).fill("hello"));
  await once(server.close(), "close");
});

it("closes a connection whose handshake does not begin", async () => {
  const { server, port } = await listen(50);
  expect(await connectPlain(port, host).toArray()).toEqual([]);
  await once(server.close(), "close");
});
