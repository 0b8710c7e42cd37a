// The process as its operator meets it when its kubeconfig does not fit the cluster.
import { type ChildProcess, spawn } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type Server } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { programOf } from "@lenj/base/programs";
import { createAuthority, issueCertificate } from "@lenj/component-base/pki";

const main = programOf("scheduler");
const folder = mkdtempSync(join(tmpdir(), "lenj-scheduler-"));
let server: Server;
let scheduler: ChildProcess | undefined;
afterEach(async () => {
  if (scheduler === undefined || scheduler.exitCode !== null) return;
  const ended = new Promise((resolve) => scheduler?.once("exit", resolve));
  scheduler.kill("SIGKILL");
  await ended;
});
afterAll(() => {
  server.closeAllConnections();
  server.close();
  rmSync(folder, { recursive: true });
});

beforeAll(async () => {
  const nowMs = Date.now();
  const authority = await createAuthority({ commonName: "ca", validDays: 1, nowMs });
  const about = { commonName: "server", ipAddresses: ["127.0.0.1"], usages: ["server"], validDays: 1, nowMs } as const;
  server = createServer(await issueCertificate(authority, about), (_request, response) => response.end("{}"));
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
});

/** The first line of its log that says `wanted`. */
async function logged(cluster: string, wanted: string, ...flags: string[]): Promise<string> {
  const kubeconfig = join(folder, "kubeconfig");
  const { port } = server.address() as AddressInfo;
  const lines = [
    "current-context: c",
    "contexts: [{name: c, context: {cluster: k, user: u}}]",
    "users: [{name: u, user: {token: t}}]",
    `clusters: [{name: k, cluster: {server: "https://127.0.0.1:${port}"${cluster}}}]`,
  ];
  writeFileSync(kubeconfig, lines.join("\n"));
  const process = spawn(globalThis.process.execPath, [main, `--kubeconfig=${kubeconfig}`, "--secure-port=0", ...flags], {
    stdio: ["ignore", "ignore", "pipe"],
  });
  scheduler = process;
  let text = "";
  for await (const chunk of process.stderr as AsyncIterable<Buffer>) {
    text += chunk.toString("utf8");
    const line = text.split("\n").find((one) => one.includes(wanted));
    if (line !== undefined) return line;
  }
  return text;
}

it("says at once that it does not trust the server", async () => {
  const line = await logged("", "Cannot reach");
  expect(JSON.parse(line)).toMatchObject({
    level: "error",
    message: "Cannot reach the api-server",
    error: "tls: failed to verify certificate: x509: certificate signed by unknown authority",
  });
});

it("does not start with a CA that is no base64", async () => {
  const line = await logged(", certificate-authority-data: LS0t*", "Failed to start");
  expect(line).toContain("certificate-authority-data: illegal base64 data at input byte 4");
});

it("reads a configuration in UTF-16, and refuses a quoted leaderElect", async () => {
  const file = join(folder, "config.yaml");
  const text = 'apiVersion: kubescheduler.config.k8s.io/v1\nkind: KubeSchedulerConfiguration\nleaderElection: {leaderElect: "true"}\n';
  writeFileSync(file, `\ufeff${text}`, "utf16le");
  expect(await logged("", "Failed to start", `--config=${file}`)).toContain("leaderElection.leaderElect must be true or false");
});
