import { spawn } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:http2";
import { type AddressInfo, connect } from "node:net";
import { temporaryDirectory } from "@lenj/base/testing";
import { writeTestCredentials } from "@lenj/component-base/testing";
import { checkGRPCHealth, requestHTTP } from "./protocols.js";

it.each([
  ["application/grpc", 1, "passed"],
  ["application/grpc+proto", 2, "the service is NOT_SERVING"],
  ["text/html", 1, "the content type is text/html, not application/grpc"],
])("judges a health response of the type %s with the status %d", async (type, status, outcome) => {
  const server = createServer((_, response) => {
    response.setHeader("content-type", type);
    response.addTrailers({ "grpc-status": "0" });
    response.end(Buffer.from([0, 0, 0, 0, 2, 8, status]));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const socket = connect((server.address() as AddressInfo).port, "127.0.0.1");
  const seen = await checkGRPCHealth(socket, { address: "db:80", service: "" } as never).then(
    () => "passed",
    (error) => error.message,
  );
  await new Promise((resolve) => server.close(resolve));
  expect(seen).toBe(outcome);
});

it("gets a response over TLS however soon the server's handshake arrives", async () => {
  const folder = temporaryDirectory("https");
  await writeTestCredentials(folder);
  // In this process, it could not respond before the request has taken its socket.
  const script = `const [cert, key] = ["server.crt", "server.key"].map((file) => fs.readFileSync(file));
    const server = https.createServer({ cert, key }, (_, response) => response.end("ok")).listen(0, "127.0.0.1", () => console.log("%s", server.address().port));`;
  const server = spawn(process.execPath, ["-e", script], { cwd: folder, stdio: ["ignore", "pipe", "inherit"] });
  try {
    const port = Number.parseInt(String(await once(server.stdout, "data")), 10);
    for (let count = 0; count < 50; count += 1) {
      const socket = connect(port, "127.0.0.1");
      await once(socket, "connect");
      expect(await requestHTTP(socket, { url: "https://web/" } as never)).toMatchObject({ status: 200 });
      socket.destroy();
    }
  } finally {
    server.kill();
  }
});
