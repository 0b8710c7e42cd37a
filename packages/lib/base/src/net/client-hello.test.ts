import { Duplex } from "node:stream";
import { connect } from "node:tls";
import { parseServerName } from "./client-hello.js";

const helloOf = (servername: string): Promise<Buffer> =>
  new Promise((resolve) => {
    const client = connect({ servername, socket: new Duplex({ read: () => {}, write: resolve }) });
    setImmediate(() => client.destroy());
  });

it("reads the name in OpenSSL's ClientHello, once that is complete", async () => {
  const hello = await helloOf("a-control-plane");
  expect([parseServerName(hello.subarray(0, 3)), parseServerName(hello.subarray(0, -1))]).toEqual([undefined, undefined]);
  expect(parseServerName(hello)).toBe("a-control-plane");
});

it("finds none in other bytes", async () => {
  for (const bytes of [await helloOf(""), Buffer.from("GET / HTTP/1.1\r\n"), Buffer.of(22, 3, 1, 0, 4, 1, 0, 0, 0)])
    expect(parseServerName(bytes)).toBe("");
});
