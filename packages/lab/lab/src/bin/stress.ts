// Takes processors, memory and disk away from everybody else on a node: `press.js CPUS BYTES DISK_BYTES`, until it is ended.
import { spawnSync } from "node:child_process";
import { openSync, unlinkSync } from "node:fs";
import { Worker } from "node:worker_threads";

const [cpus = 0, bytes = 0, diskBytes = 0] = process.argv.slice(2).map(Number);
const chunkBytes = 2 ** 26;

if (diskBytes > 0) {
  // Without a name the file goes with this process, however that ends. Where there is less room than is asked for, it keeps what it got.
  const path = "/var/lib/kubelet/lenj-pressure";
  const file = openSync(path, "w");
  unlinkSync(path);
  spawnSync("fallocate", ["--length", String(diskBytes), "/proc/self/fd/3"], { stdio: ["ignore", "ignore", "inherit", file] });
}
for (let n = 0; n < cpus; n++) new Worker("for (;;);", { eval: true });
// Written to, or the kernel would not give it.
const held = Array.from({ length: Math.ceil(bytes / chunkBytes) }, (_, n) => Buffer.alloc(Math.min(chunkBytes, bytes - n * chunkBytes), 1));
setInterval(() => held.length, 60_000);
