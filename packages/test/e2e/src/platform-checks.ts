// Tests the installed packages with whatever Node.js runs this file. scripts/test-platform.mjs starts it in a project that has them.
import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { openSync, readFileSync, writeFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { get } from "node:https";
import { createRequire } from "node:module";
import { type AddressInfo, connect } from "node:net";
import { join, resolve } from "node:path";
import { inspect } from "node:util";
import { listenLocally } from "@lenj/lab/backends";
import { eventually, run } from "./lab.js";
import { ProcessLab, processLabCases } from "./process-lab.js";

process.env["LENJ_EGRESS"] = "off";

async function check(name: string, body: () => Promise<void>): Promise<boolean> {
  try {
    await body();
    process.stdout.write(`ok      ${name}\n`);
    return true;
  } catch (error) {
    process.stdout.write(`FAILED  ${name}\n${inspect(error)}\n`);
    process.exitCode = 1;
    return false;
  }
}

async function freePort(): Promise<number> {
  const server = await listenLocally(0);
  const { port } = server.address() as AddressInfo;
  server.close();
  return port;
}

const isListening = (port: number): Promise<boolean> =>
  new Promise((done) => {
    const socket = connect(port, "127.0.0.1", () => done(socket.destroy().destroyed)).on("error", () => done(false));
  });

const lab = new ProcessLab(resolve("node_modules/lenj/dist/programs/cli.js"));
process.stdout.write(`Node.js ${process.version} on ${process.platform}\n`);

await check("@lenj/cluster runs a manifest, and @lenj/client reads the result", async () => {
  const { startCluster } = createRequire(resolve("package.json"))("@lenj/cluster") as typeof import("@lenj/cluster");
  const cluster = await startCluster({ nodes: 2 });
  try {
    await cluster.apply(resolve("node_modules/lenj/examples/pod.yaml"));
    await cluster.advance("30s");
    writeFileSync("kubeconfig", await cluster.kubeconfig());
    const script = `import { createApiClient, loadKubeconfig, resources } from "@lenj/client";
      const client = await createApiClient(await loadKubeconfig("kubeconfig"));
      console.log((await client.list(resources.pods)).items[0].status.phase);
      await client.close();`;
    const { stdout, stderr } = await run(process.execPath, ["--input-type=module", "-e", script], { cwd: "." });
    assert.equal(stdout, "Running\n", stderr);
  } finally {
    await cluster.close();
  }
});

const isUp = await check("a process lab starts", () => lab.start());

await check("envtest's etcd and kube-apiserver start and stop", async () => {
  const assets = (await lab.lenj("envtest", "path")).trim();
  const [client, peer, api] = [await freePort(), await freePort(), await freePort()];
  const url = `http://127.0.0.1:${client}`;
  const log = openSync("envtest.log", "w");
  const start = (name: string, ...args: string[]): ChildProcess =>
    process.platform === "win32"
      ? spawn("cmd.exe", ["/c", join(assets, `${name}.cmd`), ...args], { stdio: ["ignore", log, log], cwd: lab.directory })
      : spawn(join(assets, name), args, { stdio: ["ignore", log, log], cwd: lab.directory });
  const servers = [
    start(
      "etcd",
      "--data-dir=etcd",
      `--listen-client-urls=${url}`,
      `--advertise-client-urls=${url}`,
      `--listen-peer-urls=http://127.0.0.1:${peer}`,
    ),
    start("kube-apiserver", "--cert-dir=state/pki", `--etcd-servers=${url}`, "--bind-address=127.0.0.1", `--secure-port=${api}`),
  ];
  try {
    await eventually("the api-server to be ready", async () => {
      const [response] = (await once(
        get(`https://127.0.0.1:${api}/readyz`, { ca: readFileSync(`${lab.state}/pki/ca.crt`) }),
        "response",
      )) as [IncomingMessage];
      return response.resume().statusCode === 200;
    });
  } catch (cause) {
    throw new Error(readFileSync("envtest.log", "utf8").slice(-4_000), { cause });
  } finally {
    for (const server of servers) server.kill("SIGKILL");
  }
  await eventually("both to exit", async () => !(await isListening(client)) && !(await isListening(api)));
});

if (isUp) for (const one of processLabCases) await check(one.name, () => one.run(lab));
await lab.close();
