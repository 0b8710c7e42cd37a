// What a lab's Node.js processes cost without any of Lenj's code.
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { createCertificates } from "../store/certificates.js";
import { median } from "../store/load.js";
import { usageOf } from "../store/usage.js";
import { memoryOf } from "./processes.js";
import { print } from "./rows.js";

const script = `const [ca, cert, key] = process.argv.slice(1).map((file) => fs.readFileSync(file));
  const server = http2.createSecureServer({ ca, cert, key, requestCert: true }, (_, response) => response.end());
  server.listen(0, "127.0.0.1", () =>
    http2.connect("https://127.0.0.1:" + server.address().port, { ca, cert, key }).request().on("response", () => fs.writeSync(1, ".")));`;

/** The supervisor, its helper, seven for the control plane and DNS, and three for each node. */
const processesOf = (nodes: number): number => 9 + 3 * nodes;

/** Each process only makes one HTTP/2 request to itself, over TLS. */
export async function measureFloor(folder: string, nodes: number, rounds: number): Promise<void> {
  const { authorityFile, certFile, keyFile } = await createCertificates(folder);
  const start = (): ChildProcess =>
    spawn(process.execPath, ["--use-openssl-ca", "-e", script, authorityFile, certFile, keyFile], {
      stdio: ["ignore", "pipe", "inherit"],
      env: {},
    });
  const [seconds, megabytes]: [number[], number[]] = [[], []];
  while (seconds.length < rounds) {
    const startedMs = performance.now();
    const children = Array.from({ length: processesOf(nodes) }, start);
    const ended = children.map((child) => once(child, "exit"));
    try {
      const failed = Promise.race(ended).then(() => Promise.reject(new Error("A process of the floor has exited")));
      await Promise.race([failed, Promise.all(children.map((child) => child.stdout && once(child.stdout, "data")))]);
      seconds.push((performance.now() - startedMs) / 1_000);
      megabytes.push(memoryOf(children.flatMap(({ pid }) => pid ?? [])) / 1e6);
    } finally {
      for (const child of children) child.kill("SIGKILL");
      await Promise.all(ended);
    }
  }
  print(`floor: ${processesOf(nodes)} processes that make one request, until all have`, median(seconds), "s");
  print(`floor: ${processesOf(nodes)} processes that make one request, memory (PSS)`, median(megabytes), "MB");
}

export async function measureIdleFloor(folder: string, nodes: number, rounds: number, seconds: number): Promise<void> {
  const { authorityFile, certFile, keyFile } = await createCertificates(folder);
  const program = fileURLToPath(new URL("../floor/idle-process.js", import.meta.url));
  const children: ChildProcess[] = [];
  const start = async (role: string, ...ports: string[]): Promise<string> => {
    const args = [program, role, authorityFile, certFile, keyFile, `${folder}/idle-${children.length}`, ...ports];
    const child = spawn(process.execPath, args, { stdio: ["pipe", "pipe", "inherit"] });
    children.push(child);
    return String((await once(child.stdout, "data", { signal: AbortSignal.timeout(30_000) }))[0]).trim();
  };
  try {
    const api = await start("apiserver", await start("leader", await start("follower"), await start("follower")));
    for (const role of ["controller", "controller", ...Array<string>(nodes).fill("kubelet")]) await start(role, api);
    const pids = children.flatMap(({ pid }) => pid ?? []);
    const percents: number[] = [];
    while (percents.length < rounds) {
      const before = usageOf(pids).cpuSeconds;
      await sleep(seconds * 1_000);
      percents.push(((usageOf(pids).cpuSeconds - before) / seconds) * 100);
    }
    print("floor: only heartbeats and synced Lease renewals, share of one CPU", median(percents), "%");
  } finally {
    for (const child of children) child.kill("SIGKILL");
  }
}
