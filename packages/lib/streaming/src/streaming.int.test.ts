// Commands and ports behind every protocol version: no byte and no exit code is lost, however slow a side is.
import { spawn } from "node:child_process";
import { createServer, type Server } from "node:http";
import { type AddressInfo, connect, createServer as createTCPServer } from "node:net";
import {
  acceptCommand,
  acceptWebSocket,
  type CommandStreams,
  carryCommand,
  commandProtocol,
  connectSPDY,
  exitStatus,
  parseStatus,
  readTerminalSizes,
  refuseUpgrade,
  servePortForward,
  type Upgrade,
} from "@lenj/streaming";
import { type Conversation, talkToCommand, talkToPort } from "@lenj/streaming/testing";

/** 2 MB whose every piece is different. */
const numbers = Buffer.from(Array.from({ length: 300_000 }, (_, index) => `${index + 1}\n`).join(""));
const wanted = { stdin: true, stdout: true, stderr: true, tty: false };
const transports = [
  ...["v5.channel.k8s.io", "v4.channel.k8s.io", "v4.base64.channel.k8s.io", "channel.k8s.io", "base64.channel.k8s.io", ""].map(
    (protocol) => ["ws", protocol] as const,
  ),
  ...["v4.channel.k8s.io", "v3.channel.k8s.io", "v2.channel.k8s.io", "channel.k8s.io", ""].map((protocol) => ["spdy", protocol] as const),
];

/** A runtime with one container: this host. */
async function run(client: CommandStreams, command: string): Promise<void> {
  const child = spawn("sh", ["-c", command], { stdio: "pipe" });
  for (const stream of [child.stdin, child.stdout, child.stderr]) stream.on("error", () => undefined);
  client.stdin?.pipe(child.stdin);
  for (const [from, to] of [[child.stdout, client.stdout] as const, [child.stderr, client.stderr] as const])
    if (to !== undefined) from.pipe(to, { end: false });
  const code = await new Promise<number>((resolve) => child.once("close", (status) => resolve(status ?? 255)));
  await client.finish(exitStatus(code));
}

describe("streaming", () => {
  let server: Server;
  let base = "";
  const routes: Record<string, (upgrade: Upgrade, command: string) => Promise<unknown>> = {
    "/exec": async (upgrade, command) => {
      const client = await acceptCommand(upgrade, wanted);
      if (client !== undefined) await run(client, command);
    },
    // What the kubelet does for v5 clients.
    "/translated": async (upgrade, command) => {
      const runtime = await connectSPDY(`${base}/exec?${encodeURIComponent(command)}`, commandProtocol);
      const client = await acceptCommand(upgrade, wanted);
      if (client !== undefined) await carryCommand(client, runtime, wanted);
    },
    "/size": async (upgrade) => {
      const client = await acceptCommand(upgrade, { ...wanted, tty: true });
      if (client?.resize === undefined) throw new Error("No sizes");
      readTerminalSizes(client.resize, ({ columns, rows }) => {
        client.stdout?.write(`${columns}x${rows}`);
        void client.finish(exitStatus(0));
      });
    },
    "/terminal": async (upgrade, command) => {
      const client = await acceptCommand(upgrade, { ...wanted, tty: true });
      if (client !== undefined) await run(client, command);
    },
    "/broken": async (upgrade) => {
      const runtime = await connectSPDY(`${base}/silent`, commandProtocol);
      const client = await acceptCommand(upgrade, wanted);
      if (client !== undefined) await carryCommand(client, runtime, wanted);
    },
    "/silent": async (upgrade) => {
      const client = await acceptCommand(upgrade, wanted);
      client?.stdout?.write("half a line", () => upgrade.socket.destroy());
    },
    "/port": (upgrade, port) =>
      servePortForward(upgrade, [Number(port)], (number, stream) => {
        const target = connect(number, "127.0.0.1");
        stream.pipe(target).pipe(stream, { end: false });
        return new Promise((resolve, reject) => target.once("end", resolve).once("error", reject));
      }),
  };

  beforeAll(async () => {
    server = createServer();
    server.on("upgrade", (request, socket, head) => {
      socket.on("error", () => undefined);
      const [path = "", query = ""] = (request.url ?? "").split("?");
      const route = routes[path];
      if (route === undefined) refuseUpgrade(socket, 404, "nothing here: go away");
      else route({ request, socket, head }, decodeURIComponent(query)).catch(() => socket.destroy());
    });
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    base = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  });
  afterAll(() => new Promise((resolve) => server.close(resolve)));

  const conversation = (path: string, [transport, protocol]: readonly ["ws" | "spdy", string], query = ""): Conversation => ({
    url: `${base}${path}?${encodeURIComponent(query)}`,
    transport,
    protocol,
    input: Buffer.alloc(0),
  });

  it.each(transports)("tells how a command ended over %s %s", async (...transport) => {
    const failed = await talkToCommand(conversation("/exec", transport, "echo out; echo err >&2; exit 3"));
    expect([failed.stdout.toString(), failed.stderr.toString()]).toEqual(["out\n", "err\n"]);
    if (/^v[45]/.test(transport[1])) expect(JSON.parse(failed.status)).toEqual(exitStatus(3));
    else expect(failed.status).toBe(exitStatus(3).message);
    const good = await talkToCommand(conversation("/exec", transport, "true"));
    expect(good.status).toBe(/^v[45]/.test(transport[1]) ? JSON.stringify(exitStatus(0)) : "");
  });

  // Versions of one transport differ only in how they tell the end.
  const framings = [
    ["ws", "v5.channel.k8s.io"] as const,
    ["ws", "v4.base64.channel.k8s.io"] as const,
    ["spdy", "v4.channel.k8s.io"] as const,
  ];

  it.each(framings)("carries megabytes to a slow reader over %s %s", async (...transport) => {
    const { stdout } = await talkToCommand({ ...conversation("/exec", transport, "seq 1 300000"), idleMs: 200 });
    expect(stdout.equals(numbers)).toBe(true);
  });

  it.each(framings.filter(([, protocol]) => !protocol.includes("base64")))(
    "carries megabytes to a slow command, and their end, over %s %s",
    async (...transport) => {
      const { stdout } = await talkToCommand({ ...conversation("/exec", transport, "sleep 0.2; cat"), input: numbers });
      expect(stdout.equals(numbers)).toBe(true);
    },
  );

  it("translates v5 without losing anything", async () => {
    const asked = conversation("/translated", ["ws", "v5.channel.k8s.io"], "cat; echo err >&2; exit 7");
    const outcome = await talkToCommand({ ...asked, input: numbers, idleMs: 200 });
    expect(outcome.stdout.equals(numbers)).toBe(true);
    expect(outcome.stderr.toString()).toBe("err\n");
    expect(JSON.parse(outcome.status)).toEqual(exitStatus(7));
  });

  it("takes a session that ended without a status for a failure", async () => {
    const outcome = await talkToCommand(conversation("/broken", ["ws", "v5.channel.k8s.io"]));
    expect(outcome.stdout.toString()).toBe("half a line");
    expect(JSON.parse(outcome.status)).toMatchObject({
      status: "Failure",
      reason: "InternalError",
      message: expect.stringContaining("without reporting the command's exit status"),
    });
    expect(parseStatus("no JSON").message).toBe("Internal error occurred: no JSON");
  });

  it.each(transports.filter(([, protocol]) => /^v[345]/.test(protocol)))("carries terminal sizes over %s %s", async (...transport) => {
    const { stdout } = await talkToCommand({ ...conversation("/size", transport), tty: true, size: { Width: 120, Height: 33 } });
    expect(stdout.toString()).toBe("120x33");
  });

  it.each([
    ["ws", "v4.channel.k8s.io"] as const,
    ["ws", "v4.base64.channel.k8s.io"] as const,
    ["ws", "channel.k8s.io"] as const,
    ["ws", ""] as const,
    ["spdy", "portforward.k8s.io"] as const,
  ])("forwards a port from the first byte on over %s %s", async (...transport) => {
    const answer = `first bytes ${numbers.toString()}`;
    const target = createTCPServer((socket) => socket.once("data", (asked) => socket.end(`${String(asked)}${answer}`)));
    await new Promise<void>((resolve) => target.listen(0, "127.0.0.1", resolve));
    const { port } = target.address() as AddressInfo;
    const asked = { ...conversation("/port", transport, String(port)), input: Buffer.from("hello ") };
    const outcome = await talkToPort(asked, port);
    expect(outcome.error).toBe("");
    expect(outcome.answer.toString() === `hello ${answer}`).toBe(true);
    await new Promise((resolve) => target.close(resolve));
    expect((await talkToPort(asked, port)).error).toContain("ECONNREFUSED");
  });

  it("serves a client that asked for a terminal, but opens the streams of a command without one", async () => {
    const { stdout } = await talkToCommand(conversation("/terminal", ["spdy", commandProtocol], "echo served"));
    expect(stdout.toString()).toBe("served\n");
  });

  it("refuses in words that kubectl shows", async () => {
    await expect(talkToCommand(conversation("/exec", ["spdy", "v9.channel.k8s.io"]))).rejects.toThrow(
      "client supports [v9.channel.k8s.io]",
    );
    const refusal = await talkToCommand(conversation("/nowhere", ["ws", ""])).catch((error: Error) => error.message);
    expect(JSON.parse(String(refusal))).toMatchObject({ kind: "Status", message: "nothing here: go away", code: 404 });
  });

  it("gives a message that comes with the handshake to its listener", async () => {
    const echo = createServer().on("upgrade", (request, socket, head) => {
      void acceptWebSocket({ request, socket, head }, "", (accepted) => accepted.on("message", (data) => accepted.send(data)));
    });
    await new Promise<void>((resolve) => echo.listen(0, "127.0.0.1", resolve));
    const socket = connect((echo.address() as AddressInfo).port, "127.0.0.1");
    // One segment: the request, and a masked text message "hi" (mask 0).
    const head = ["GET / HTTP/1.1", "Host: x", "Connection: Upgrade", "Upgrade: websocket", "Sec-WebSocket-Version: 13"];
    const request = `${[...head, "Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA=="].join("\r\n")}\r\n\r\n`;
    socket.write(Buffer.concat([Buffer.from(request), Buffer.from([0x81, 0x82, 0, 0, 0, 0, 0x68, 0x69])]));
    const answer = await new Promise<string>((resolve) => {
      let text = "";
      socket.on("data", (chunk: Buffer) => {
        text += chunk.toString("latin1");
        if (text.endsWith("hi")) resolve(text);
      });
    });
    expect(answer).toMatch(/^HTTP\/1.1 101/);
    socket.destroy();
    await new Promise((resolve) => echo.close(resolve));
  });
});
