import { once } from "node:events";
import { createServer } from "node:http2";
import { type AddressInfo, connect } from "node:net";
import { checkGRPCHealth } from "./protocols.js";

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
  await once(server.close(), "close");
  expect(seen).toBe(outcome);
});
