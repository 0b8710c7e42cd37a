// The built-in client against Debian's servers.
import { type ChildProcess, execFile, execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { chmodSync, readdirSync } from "node:fs";
import { connect, createServer } from "node:net";
import { createInterface } from "node:readline";
import { pipeline } from "node:stream";
import { promisify } from "node:util";
import { programFile } from "@lenj/base/programs";
import { describeNeeding, eventually, freeMemberAddress, freePort, memberFlags, stop, temporaryDirectory } from "@lenj/base/testing";
import { jetstreamManager } from "@nats-io/jetstream";
import { connect as connectNats } from "@nats-io/transport-node";
import { natsSet } from "./drivers/nats.js";
import { describeGaps, type StoreAccess } from "./store.js";

describeNeeding(["root", "postgres", "redis", "etcd", "nats"], "the built-in client", () => {
  const directory = temporaryDirectory("stores");
  const children: ChildProcess[] = [];
  const start = ([program = "", ...args]: string[], env = {}) => {
    const child = spawn(program, args, { cwd: directory, env: { ...process.env, ...env }, stdio: "pipe" });
    child.stderr.resume();
    children.push(child);
    return child;
  };
  afterEach(() => Promise.all(children.splice(0).map((child) => stop(child, "SIGINT"))));

  function postgres(port: number, data = "pg"): string[] {
    const bin = `/usr/lib/postgresql/${readdirSync("/usr/lib/postgresql").at(-1)}/bin`;
    const asNobody = ["--reuid", "nobody", "--regid", "nogroup", "--clear-groups"];
    chmodSync(directory, 0o777);
    const initialize = `echo secret > password && ${bin}/initdb -N -U app -A scram-sha-256 --pwfile password ${data}`;
    execFileSync("setpriv", [...asNobody, "sh", "-c", initialize], { cwd: directory, stdio: "ignore" });
    return ["setpriv", ...asNobody, `${bin}/postgres`, "-D", data, "-h", "127.0.0.1", "-k", "", "-p", String(port)];
  }

  async function etcd(port: number): Promise<string[]> {
    const member = { ...(await freeMemberAddress("one")), clientURL: `http://127.0.0.1:${port}` };
    return ["etcd", ...memberFlags(member, "etcd")];
  }

  async function startClient(access: StoreAccess, port: number) {
    const variables = { STORE_ACCESS: JSON.stringify(access), STORE_ADDRESS: `127.0.0.1:${port}` };
    const client = start([process.execPath, programFile("experiments/dist/bin/store-client.js")], variables);
    let log = "";
    client.stderr.on("data", (text) => (log += text));
    const lines: { type: string; value?: number & number[] }[] = [];
    const connections: { error?: string }[] = [];
    createInterface({ input: client.stdout }).on("line", (line) => (line.includes('"type"') ? lines : connections).push(JSON.parse(line)));
    const acknowledged = () => lines.flatMap(({ type, value }, index) => (type === "ok" && !value ? [lines[index - 1]?.value] : []));
    await eventually("writes on two connections", async () => acknowledged().length >= 70, 60_000);
    return { client, lines, connections, acknowledged, log: () => log };
  }

  it.each([
    ["+del", []],
    ["-del", [expect.stringMatching(/removal of lenj_\w+, .*NOPERM/)]],
  ])("with the permission %s, reports what it leaves behind", async (rule, expected) => {
    const port = await freePort();
    start(`redis-server --bind 127.0.0.1 --port ${port} --user default on nopass ~* +@all ${rule}`.split(" ")).stdout.resume();
    const env = { STORE_ACCESS: '{"kind":"redis"}', STORE_ADDRESS: `127.0.0.1:${port}` };
    const client = promisify(execFile)(process.execPath, [programFile("experiments/dist/bin/store-client.js")], { env });
    client.child.stderr?.once("data", () => client.child.stdin?.end());
    expect(describeGaps("db", { kind: "redis" }, (await client).stderr)).toEqual(expected);
  });

  it("follows its address to no server and to another, although the first stays up", async () => {
    const [front, first, second] = [await freePort(), await freePort(), await freePort()];
    for (const port of [first, second]) start(`redis-server --bind 127.0.0.1 --port ${port}`.split(" ")).stdout.resume();
    let target: number | undefined = first;
    const service = createServer((socket) => {
      if (target === undefined) return void socket.destroy();
      const server = connect(target, "127.0.0.1").on("error", () => socket.destroy());
      socket
        .on("error", () => server.destroy())
        .pipe(server)
        .pipe(socket);
    });
    service.listen(front, "127.0.0.1").unref();
    const { client, lines, acknowledged } = await startClient({ kind: "redis" }, front);
    target = undefined;
    await eventually("a failure", async () => lines.at(-1)?.type === "fail");
    target = first;
    await eventually("a success", async () => lines.at(-1)?.type === "ok");
    target = second;
    client.stdin.end();
    await once(client, "close");
    service.close();
    expect(lines.at(-1)).toEqual({ type: "ok", value: expect.any(Array) });
    expect(lines.at(-1)?.value).not.toContain(acknowledged()[0]);
  }, 120_000);

  it.each([
    ["has lost a write", false],
    ["only lags", true],
  ])(
    "ends with a read of the one member in many that %s, unless it catches up",
    async (_, catchesUp) => {
      const [front, first, second] = [await freePort(), await freePort(), await freePort()];
      for (const port of [first, second])
        start(
          `redis-server --bind 127.0.0.1 --port ${port} --dbfilename ${port}.rdb --repl-diskless-sync-delay 0`.split(" "),
        ).stdout.resume();
      let choose = (): number => first;
      const service = createServer((socket) => pipeline(socket, connect(choose(), "127.0.0.1"), socket, () => {}));
      service.listen(front, "127.0.0.1").unref();
      const { client, lines, acknowledged } = await startClient({ kind: "redis" }, front);
      let count = 0;
      choose = () => (Array.isArray(lines.at(-1)?.value) && ++count === 3 ? second : first);
      const closed = once(client, "close");
      client.stdin.end();
      const ask = (command: string) => String(execFileSync("redis-cli", `-p ${second} ${command}`.split(" ")));
      await eventually("a read of the second", async () => ask("info commandstats").includes("smembers"));
      if (catchesUp) ask(`replicaof 127.0.0.1 ${first}`);
      await closed.finally(() => service.close());
      expect(lines.at(-1)).toEqual({ type: "ok", value: catchesUp ? expect.arrayContaining(acknowledged()) : [] });
    },
    120_000,
  );

  it("uses two NATS servers if it is told to, and else names the key", async () => {
    const [ports, routes] = [
      [await freePort(), await freePort()],
      [await freePort(), await freePort()].map((port) => `nats://127.0.0.1:${port}`),
    ];
    for (const [at, port] of ports.entries()) {
      const cluster = `--cluster_name two --cluster ${routes[at]} --routes ${routes}`;
      start(`/usr/sbin/nats-server -a 127.0.0.1 -p ${port} -js -n n${at} -sd n${at} ${cluster}`.split(" ")).stdout.resume();
    }
    await startClient({ kind: "nats", replicas: 2 }, Number(ports[0]));
    const set = natsSet({ kind: "nats", host: "127.0.0.1", port: Number(ports[0]), name: "three" });
    await expect(set.connect().then(set.create).finally(set.close)).rejects.toThrow("`replicas: 3`, which needs as many servers");
  }, 120_000);

  it("reads a NATS stream whose sequence numbers have jumped", async () => {
    const port = await freePort();
    start(`/usr/sbin/nats-server -a 127.0.0.1 -p ${port} -js -sd jumped`.split(" ")).stdout.resume();
    const { client, lines, acknowledged } = await startClient({ kind: "nats" }, port);
    const connection = await connectNats({ servers: `127.0.0.1:${port}` });
    const { streams } = await jetstreamManager(connection);
    const names = await streams.names().next();
    const lost = acknowledged();
    await streams.purge(String(names[0]), { seq: 2 ** 24 });
    await connection.close();
    const count = acknowledged().length;
    await eventually("later writes", async () => acknowledged().length > count + 10);
    client.stdin.end();
    await once(client, "close");
    expect(lines.at(-1)).toEqual({ type: "ok", value: expect.arrayContaining(acknowledged().slice(-5)) });
    expect(lines.at(-1)?.value).not.toContain(lost[0]);
  }, 120_000);

  it("says that one member did not let it read", async () => {
    const [front, first, second] = [await freePort(), await freePort(), await freePort()];
    for (const flags of [`${first}`, `${second} --user default on nopass ~* +@all -smembers`])
      start(`redis-server --bind 127.0.0.1 --port ${flags}`.split(" ")).stdout.resume();
    let choose = (): number => first;
    const service = createServer((socket) => pipeline(socket, connect(choose(), "127.0.0.1"), socket, () => {}));
    service.listen(front, "127.0.0.1").unref();
    const { client, lines, log } = await startClient({ kind: "redis" }, front);
    let count = 0;
    choose = () => (Array.isArray(lines.at(-1)?.value) && ++count === 3 ? second : first);
    client.stdin.end();
    await once(client, "close").finally(() => service.close());
    expect(describeGaps("db", { kind: "redis" }, log())).toEqual([expect.stringMatching(/every member behind client db .*NOPERM/)]);
  }, 120_000);

  it("stops by itself if each kind of store refuses its password", async () => {
    const commands = {
      postgres: (port: number) => postgres(port, "refusing"),
      redis: (port: number) => `redis-server --bind 127.0.0.1 --port ${port} --requirepass secret`.split(" "),
      nats: (port: number) => `/usr/sbin/nats-server -a 127.0.0.1 -p ${port} -js -sd refusing-nats --auth secret`.split(" "),
    };
    const refusals = Object.entries(commands).map(async ([kind, commandOf]) => {
      const port = await freePort();
      start(commandOf(port)).stdout.resume();
      const clients = ["wrong", undefined].map((password) => {
        const env = { STORE_ACCESS: JSON.stringify({ kind, password }), STORE_ADDRESS: `127.0.0.1:${port}` };
        return promisify(execFile)(process.execPath, [programFile("experiments/dist/bin/store-client.js")], { env, timeout: 100_000 });
      });
      return await Promise.all(clients.map((exited) => exited.catch(({ stderr }) => stderr)));
    });
    expect((await Promise.all(refusals)).flat()).toEqual(Array(6).fill(expect.stringContaining("the store refuses its credentials")));
  }, 120_000);

  it("gives up on a write after its timeout", async () => {
    const port = await freePort();
    start(`redis-server --bind 127.0.0.1 --port ${port}`.split(" ")).stdout.resume();
    const { lines } = await startClient({ kind: "redis", timeoutMs: 700 }, port);
    execFileSync("redis-cli", `-p ${port} client pause 60000 write`.split(" "));
    const line = await eventually("a timeout", async () => lines.find(({ type }) => type === "unknown"));
    expect(line).toMatchObject({ error: "no response within 0.7 s" });
  }, 120_000);

  it.each([
    ["Redis Cluster", async () => `--cluster-enabled yes --cluster-port ${await freePort()}`],
    ["read-only replicas", async (primary: number) => `--replicaof 127.0.0.1 ${primary}`],
  ])(
    "refuses an address that leads to %s",
    async (reason, flagsOf) => {
      const [front, ...ports] = [await freePort(), await freePort(), await freePort()];
      for (const flags of [`${ports[0]}`, `${ports[1]} ${await flagsOf(ports[0])}`])
        start(`redis-server --bind 127.0.0.1 --port ${flags}`.split(" ")).stdout.resume();
      await eventually("the servers", async () => ports.every((port) => spawnSync("redis-cli", ["-p", `${port}`, "ping"]).status === 0));
      const service = createServer((socket) => pipeline(socket, connect(Number(ports.reverse()[0]), "127.0.0.1"), socket, () => {}));
      service.listen(front, "127.0.0.1").unref();
      const env = { STORE_ACCESS: '{"kind":"redis"}', STORE_ADDRESS: `127.0.0.1:${front}` };
      const exited = promisify(execFile)(process.execPath, [programFile("experiments/dist/bin/store-client.js")], { env, timeout: 60_000 });
      await expect(exited.finally(() => service.close())).rejects.toMatchObject({
        code: 1,
        stdout: "",
        stderr: expect.stringContaining(reason),
      });
    },
    120_000,
  );

  it.each<[StoreAccess, (port: number) => string[] | Promise<string[]>]>([
    [{ kind: "postgres", user: "app", password: "secret", database: "postgres" }, postgres],
    [{ kind: "redis", password: "secret" }, (port) => `redis-server --bind 127.0.0.1 --port ${port} --requirepass secret`.split(" ")],
    [{ kind: "etcd" }, etcd],
    [{ kind: "nats", password: "secret" }, (port) => `/usr/sbin/nats-server -a 127.0.0.1 -p ${port} -js -sd . --auth secret`.split(" ")],
  ])(
    "reads back what it has added to %j, and reports a dead endpoint",
    async (access, commandOf) => {
      const [front, port] = [await freePort(), await freePort()];
      start(await commandOf(port)).stdout.resume();
      let isDead = (): boolean => false;
      const service = createServer((socket) =>
        isDead() ? socket.destroy() : pipeline(socket, connect(port, "127.0.0.1"), socket, () => {}),
      );
      service.listen(front, "127.0.0.1").unref();
      const { client, lines, connections, acknowledged } = await startClient(access, front);
      let count = 0;
      isDead = () => ++count % 3 === 0;
      connections.length = 0;
      client.stdin.end();
      expect(await once(client, "close").finally(() => service.close())).toEqual([0, null]);
      expect(connections).toContainEqual({ lenjConnectMs: expect.any(Number), error: expect.any(String) });
      expect(lines.at(-1)).toEqual({ type: "ok", value: expect.arrayContaining(acknowledged()) });
    },
    120_000,
  );
});
