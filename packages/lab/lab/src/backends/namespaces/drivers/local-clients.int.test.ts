// The registry on loopback, with clients that run as several users. The helper is nobody, who has subordinate IDs in its mount namespace.
import { type ChildProcess, execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { chmodSync, existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { promisify } from "node:util";
import { lenjPath } from "@lenj/base/installation";
import { describeNeeding, itNeeding } from "@lenj/base/testing";
import { serveLocalRegistry } from "@lenj/images";
import { checkClient } from "./local-clients.js";

const [owner, firstSubordinate, other] = [65_534, 1_000_000, 4_242];

describeNeeding(["root"], "the registry's clients", () => {
  let sockets: string;
  let helper: ChildProcess;
  const closers: (() => void)[] = [];

  const listen = async (address: string, check = checkClient): Promise<number> => {
    const listener = createServer();
    await once(listener.listen(0, address), "listening");
    closers.push(serveLocalRegistry(listener, sockets, { checkClient: (socket) => check({ sockets }, socket) }));
    return (listener.address() as AddressInfo).port;
  };
  /** Returns the response, unless the client closes its socket at once. */
  const send = async (uid: number, host: string, port: number, request: string, waits = true): Promise<string> => {
    const script = `process.setuid(${uid});
      const socket = net.connect(${port}, "${host}");
      socket.write("${request} HTTP/1.0\\r\\nHost: localhost:${port}\\r\\n\\r\\n", () => ${waits} ? socket.pipe(process.stdout) : socket.destroy())`;
    return (await promisify(execFile)(process.execPath, ["-e", script])).stdout;
  };

  beforeAll(async () => {
    sockets = mkdtempSync(`${tmpdir()}/lenj-clients-`);
    chmodSync(sockets, 0o777);
    writeFileSync(`${sockets}/subuid`, `nobody:${firstSubordinate}:10\nother:${firstSubordinate + 10}:10\n`);
    const module = lenjPath("packages/lab/lab/dist/backends/namespaces/drivers/local-clients.js");
    const script = `import("${module}").then(async ({ serveClientChecks }) => {
      process.setuid(${owner}); await serveClientChecks({ sockets: "${sockets}" }); console.log("ready") })`;
    const shell = 'mount --bind "$0" /etc/subuid && exec "$@"';
    const started = spawn("unshare", ["--mount", "sh", "-c", shell, `${sockets}/subuid`, process.execPath, "-e", script]);
    helper = started;
    await once(started.stdout, "data");
  }, 60_000);
  afterAll(async () => {
    for (const close of closers) close();
    helper.kill();
    await once(helper, "exit");
    rmSync(sockets, { recursive: true });
  });

  it("are the owner, the owner's subordinate IDs and root, and no other user reads or writes", async () => {
    const port = await listen("127.0.0.1");
    for (const uid of [other, firstSubordinate - 1, firstSubordinate + 10])
      for (const request of ["GET /v2/_catalog", "POST /v2/app/blobs/uploads/"])
        expect(await send(uid, "127.0.0.1", port, request)).toMatch(new RegExp(`^HTTP/1.1 403 .*"DENIED".*you are user ${uid},`, "s"));
    expect(existsSync(`${sockets}/pushed`)).toBe(false);
    for (const uid of [0, owner, firstSubordinate, firstSubordinate + 9])
      expect(await send(uid, "127.0.0.1", port, "POST /v2/app/blobs/uploads/")).toMatch(/^HTTP\/1.1 202 /);
  }, 60_000);

  itNeeding(
    ["ipv6"],
    "are identified on IPv6 sockets too",
    async () => {
      for (const [address, host] of Object.entries({ "127.0.0.1": "::ffff:127.0.0.1", "::1": "::1" })) {
        const port = await listen(address);
        expect(await send(owner, host, port, "GET /v2/")).toMatch(/^HTTP\/1.1 200 /);
        expect(await send(other, host, port, "GET /v2/")).toContain(`you are user ${other},`);
      }
    },
    60_000,
  );

  it("do not count as root once they have closed their socket", async () => {
    let sent: Promise<string> | undefined;
    const verdict = new Promise((resolve) => {
      const checkLate: typeof checkClient = async (paths, { remoteAddress, remotePort, localAddress, localPort }) => {
        await sent;
        resolve(await checkClient(paths, { remoteAddress, remotePort, localAddress, localPort } as Socket));
        return "checked";
      };
      void listen("127.0.0.1", checkLate).then((port) => (sent = send(other, "127.0.0.1", port, "GET /v2/", false)));
    });
    expect(await verdict).toContain("does not come from a process");
  }, 60_000);

  it("are refused while the helper is not running", async () => {
    const port = await listen("127.0.0.1", (_, socket) => checkClient({ sockets: `${sockets}/none` }, socket));
    expect(await send(0, "127.0.0.1", port, "GET /v2/")).toMatch(/^HTTP\/1.1 403 .*cannot identify your user/);
  }, 60_000);
});
