import { spawn } from "node:child_process";
import { once } from "node:events";
import { createServer, request } from "node:http";
import type { AddressInfo } from "node:net";
import { closerOf } from "./server-closer.js";
import { fetchText, outcomeOf } from "./streams.js";

it("reads a response up to the bound, and gives up on an endless one", async () => {
  const server = createServer(({ url }, response) => (url === "/end" ? response.writeHead(404).end("four") : response.write("fives")));
  const close = closerOf(server);
  await once(server.listen(0, "127.0.0.1"), "listening");
  const ask = (path: string) => fetchText(request({ host: "127.0.0.1", port: (server.address() as AddressInfo).port, path }), 4);
  try {
    expect(await ask("/end")).toEqual({ code: 404, text: "four" });
    await expect(ask("/endless")).rejects.toThrow("the response is larger than 4 bytes");
  } finally {
    await close();
  }
});

it("tells how a child ended, also if it does not read its input", async () => {
  const child = spawn(process.execPath, ["-e", "console.log('out'); console.error('err'); process.exit(3)"]);
  expect(await outcomeOf(child, "x".repeat(1e6))).toEqual({ code: 3, stdout: "out\n", stderr: "err\n" });
  await expect(outcomeOf(spawn("lenj-absent"), "")).rejects.toThrow("ENOENT");
});
