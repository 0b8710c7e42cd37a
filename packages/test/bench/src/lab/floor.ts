// What a lab's Node.js processes cost before any of Lenj's code runs: each only makes one HTTP/2 request to itself, over TLS.
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { createCertificates } from "../store/certificates.js";
import { median } from "../store/load.js";
import { memoryOf } from "./processes.js";
import { print } from "./rows.js";

const script = `const [ca, cert, key] = process.argv.slice(1).map((file) => fs.readFileSync(file));
  const server = http2.createSecureServer({ ca, cert, key, requestCert: true }, (_, response) => response.end());
  server.listen(0, "127.0.0.1", () =>
    http2.connect("https://127.0.0.1:" + server.address().port, { ca, cert, key }).request().on("response", () => fs.writeSync(1, ".")));`;

/** The supervisor, its helper, seven for the control plane and DNS, and three for each node. */
const processesOf = (nodes: number): number => 9 + 3 * nodes;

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
