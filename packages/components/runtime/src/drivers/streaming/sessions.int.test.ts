import { once } from "node:events";
import { Duplex, PassThrough } from "node:stream";
import { forwardPort } from "./sessions.js";

it("ends a forwarded response soon after the client's input", async () => {
  const [stdin, stdout, stderr, control] = [new PassThrough(), new PassThrough(), new PassThrough(), new PassThrough()];
  const connection = { stdin, stdout, stderr, control, started: Promise.resolve(), kill: () => stdout.end() };
  const client = new Duplex({ read: () => undefined, write: (_chunk, _encoding, done) => done() });
  const forwarded = forwardPort({ forward: () => connection } as never, { id: "s0" } as never, 80, client as never);
  client.push(null);
  await once(stdin, "finish");
  expect(client.writableEnded).toBe(false);
  await once(client, "finish");
  expect(stdout.writableEnded).toBe(false);
  stdout.end();
  await forwarded;
});
