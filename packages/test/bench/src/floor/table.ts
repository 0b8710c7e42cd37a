// `npm run bench -- floor`: what the parts of a request cost alone on this machine. No program in Node.js gets below their sum.
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { open } from "node:fs/promises";
import { connect, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { connect as connectSecure } from "node:tls";
import { fileURLToPath } from "node:url";
import { readFlags } from "../read-flags.js";
import { createCertificates } from "../store/certificates.js";
import { median, timed } from "../store/load.js";

/** About a put of the store's table. */
const message = Buffer.alloc(300, 0x78);
const megabyte = Buffer.alloc(1_000_000, 0x78);

export async function benchFloor(argv: readonly string[]): Promise<void> {
  readFlags("floor", {}, argv);
  const folder = mkdtempSync(`${tmpdir()}/lenj-bench-`);
  try {
    await measureDisk(folder);
    await measureNetwork(folder);
    const copy = Buffer.alloc(megabyte.length);
    await row("a copy of 1 MB", 500, () => megabyte.copy(copy));
    await row("Node.js starts and exits", 10, () => spawnSync(process.execPath, ["-e", ""]));
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

async function measureDisk(folder: string): Promise<void> {
  const files = await Promise.all([1, 2, 3].map((n) => open(`${folder}/log-${n}`, "as")));
  const append = (count: number) => () => Promise.all(files.slice(0, count).map((file) => file.write(message)));
  await row("300 bytes appended to a file and synced", 500, append(1));
  await row("the same to three files at once", 500, append(3));
  await Promise.all(files.map((file) => file.close()));
}

async function measureNetwork(folder: string): Promise<void> {
  const { certFile, keyFile, authority } = await createCertificates(folder);
  const server = spawn(process.execPath, [fileURLToPath(new URL("./echo.js", import.meta.url)), certFile, keyFile]);
  try {
    const [plain, secure] = JSON.parse(String(await once(server.stdout, "data"))) as [number, number];
    const sockets = { TCP: connect(plain, "127.0.0.1"), TLS: connectSecure(secure, "127.0.0.1", { ca: authority }) };
    for (const [name, socket] of Object.entries(sockets)) {
      socket.setNoDelay();
      await row(`300 bytes to another process and back, ${name}`, 5_000, () => exchange(socket, message));
      await row(`1 MB to another process and back, ${name}`, 100, () => exchange(socket, megabyte));
      socket.destroy();
    }
  } finally {
    server.stdin.end();
  }
}

function exchange(socket: Socket, bytes: Buffer): Promise<void> {
  return new Promise((resolve) => {
    let missing = bytes.length;
    const onData = (chunk: Buffer): void => {
      missing -= chunk.length;
      if (missing > 0) return;
      socket.off("data", onData);
      resolve();
    };
    socket.on("data", onData).write(bytes);
  });
}

async function row(name: string, count: number, operation: () => unknown): Promise<void> {
  const { eachMs } = await timed(count, 1, () => Promise.resolve(operation()));
  console.log(`${name.padEnd(56)} ${(median(Array.from(eachMs)) * 1_000).toFixed(0).padStart(8)} us, median of ${count}`);
}
