// What a burst of TLS handshakes does to a client that is already connected.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { Agent, request } from "node:https";
import { buffer } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { loadKubeconfig } from "@lenj/client";
import { median } from "../store/load.js";
import type { BenchLab } from "./bench-lab.js";
import { print } from "./rows.js";

interface Write {
  readonly url: URL;
  readonly body: object;
  readonly tls: Readonly<Record<"ca" | "cert" | "key", string | undefined>>;
}

const connections = 400;
/** Its key exchange is that of Go's clients, whatever the host's OpenSSL prefers. */
const burstScript = `const { port, ...pems } = JSON.parse(fs.readFileSync(0, "utf8")), secureContext = tls.createSecureContext({ ...pems, ecdhCurve: "X25519" });
  const open = () => events.once(tls.connect({ host: "127.0.0.1", port, secureContext, ALPNProtocols: ["h2"] }), "data");
  Promise.all(Array.from({ length: ${connections} }, open)).then(() => process.exit(0));`;

export async function measureHandshakes(lab: BenchLab, rounds: number): Promise<void> {
  const slowestMs: [number, number][] = [];
  while (slowestMs.length < rounds)
    await lab.use(async () => {
      const variables = lab.etcdctlVariables();
      const [ca, cert, key] = ["CACERT", "CERT", "KEY"].map((name) => readFileSync(variables[`ETCDCTL_${name}`] ?? "", "utf8"));
      const put = {
        url: new URL(`https://${/127[\d.]+:\d+/.exec(variables["ETCDCTL_ENDPOINTS"] ?? "")}/v3/kv/put`),
        body: { key: btoa("bench") },
      };
      const { server, caData, clientCertificateData, clientKeyData } = await loadKubeconfig(lab.kubeconfig);
      const create = { url: new URL("/api/v1/namespaces/default/configmaps", server), body: { metadata: { generateName: "bench-" } } };
      slowestMs.push([
        await slowestDuringBurst({ ...put, tls: { ca, cert, key } }),
        await slowestDuringBurst({ ...create, tls: { ca: caData, cert: clientCertificateData, key: clientKeyData } }),
      ]);
    });
  for (const [place, name] of ["a store member", "the API server"].entries())
    print(`slowest write during ${connections} handshakes with ${name}`, median(slowestMs.map((round) => round[place] ?? 0)), "ms");
}

async function slowestDuringBurst({ url, body, tls }: Write): Promise<number> {
  const agent = new Agent({ ...tls, keepAlive: true, maxSockets: 1 });
  const write = (): Promise<unknown> =>
    new Promise((resolve, reject) => {
      request(url, { agent, method: "POST", headers: { "content-type": "application/json" } }, (response) =>
        (response.statusCode ?? 0) < 300 ? resolve(buffer(response)) : reject(new Error(`POST ${url}: status ${response.statusCode}`)),
      )
        .on("error", reject)
        .end(JSON.stringify(body));
    });
  await write();
  const burst = spawn(process.execPath, ["-e", burstScript], { stdio: ["pipe", "ignore", "inherit"], detached: true, timeout: 60_000 });
  const ended = once(burst, "exit");
  burst.stdin.end(JSON.stringify({ ...tls, port: Number(url.port) }));
  let slowestMs = 0;
  while (burst.exitCode === null && burst.signalCode === null) {
    const startedMs = performance.now();
    await write();
    slowestMs = Math.max(slowestMs, performance.now() - startedMs);
    await sleep(10);
  }
  agent.destroy();
  if ((await ended)[0] !== 0) throw new Error(`Not all handshakes with ${url.host} succeeded`);
  return slowestMs;
}
