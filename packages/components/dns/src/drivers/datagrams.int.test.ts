import { createSocket, type Socket } from "node:dgram";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { type DatagramOptions, Datagrams } from "./datagrams.js";

const address = "127.0.0.1";
const opened: { close(): unknown }[] = [];
afterEach(async () => {
  for (const one of opened.splice(0)) await one.close();
});

async function bound(port = 0): Promise<Socket> {
  const socket = createSocket("udp4").bind(port, address);
  await once(socket, "listening");
  return socket;
}

async function open(onMessage: DatagramOptions["onMessage"]): Promise<{ port: number; datagrams: Datagrams }> {
  const free = await bound();
  const { port } = free.address();
  await new Promise<void>((resolve) => free.close(resolve));
  const datagrams = await Datagrams.open({ address, port, onMessage });
  opened.push(datagrams);
  return { port, datagrams };
}

/** Asks again until there is an answer, as resolvers do. */
async function ask(port: number, message: Buffer): Promise<Buffer> {
  const socket = await bound();
  const answered = once(socket, "message").then(([answer]) => answer as Buffer);
  try {
    for (let tries = 0; tries < 40; tries++) {
      socket.send(message, port, address);
      const answer = await Promise.race([answered, sleep(500, undefined, { ref: false })]);
      if (answer !== undefined) return answer;
    }
    throw new Error("No answer");
  } finally {
    socket.close();
  }
}

const childrenOf = (pid: number): number[] =>
  readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8").split(" ").filter(Boolean).map(Number);

function helpers(): number[] {
  const senders = childrenOf(process.pid).filter((pid) => readFileSync(`/proc/${pid}/comm`, "utf8") === "lenj-dns-udp\n");
  return senders.flatMap((pid) => [pid, ...childrenOf(pid)]);
}

const twice: DatagramOptions["onMessage"] = (message, answer) => answer(Buffer.concat([message, message]));

it("gives each of many who ask at once their own answer, at once or later", async () => {
  const { port } = await open((message, answer) =>
    message.length % 2 === 0 ? twice(message, answer) : setImmediate(twice, message, answer),
  );
  expect(helpers()).toHaveLength(2);
  const messages = [...Array.from({ length: 150 }, (_, length) => Buffer.alloc(length, length)), Buffer.alloc(4_096, 7)];
  const answers = await Promise.all(messages.map((message) => ask(port, message)));
  expect(answers).toEqual(messages.map((message) => Buffer.concat([message, message])));
});

it("drops an answer that the kernel refuses, and sends those beside it", async () => {
  const { port } = await open((message, answer) => {
    answer(Buffer.alloc(70_000));
    answer(message);
  });
  expect(String(await ask(port, Buffer.from("small")))).toBe("small");
});

it.each([
  ["sender", 0],
  ["receiver", 1],
])("goes on answering when its %s is killed", async (_, place) => {
  const { port } = await open(twice);
  const pids = helpers();
  expect(pids).toHaveLength(2);
  const [killed, other] = (place === 0 ? pids : pids.reverse()) as [number, number];
  // So that no question is answered by what is about to end.
  process.kill(other, "SIGSTOP");
  process.kill(killed, "SIGKILL");
  if (place === 1) process.kill(other, "SIGCONT");
  expect(String(await ask(port, Buffer.from("a")))).toBe("aa");
  expect(helpers()).toEqual([]);
});

it("says that a port is taken, and frees its own", async () => {
  const { port, datagrams } = await open(twice);
  await expect(Datagrams.open({ address, port, onMessage: twice })).rejects.toMatchObject({ code: "EADDRINUSE" });
  await datagrams.close();
  expect(helpers()).toEqual([]);
  opened.push(await bound(port));
});
