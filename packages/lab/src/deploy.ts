#!/usr/bin/env node
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, resolve } from "node:path";
// One-shot and supporting services of set-ups whose processes the lab's supervisor does not start: containers, or a host a process.
//
// The addresses are those of the lab's plan (core/topology.ts), so that its certificates fit.
import { setTimeout as sleep } from "node:timers/promises";
import { SystemClock } from "@lenj/base";
import { createApiClient, formatKubeconfig, loadKubeconfig } from "@lenj/client";
import { Command, InvalidArgumentError } from "commander";
import { ensureObject } from "./backends/drivers/ensure-object.js";
import { findLab } from "./state/drivers/lab-state.js";
import { ensureCredentials, issueNodeCredentials } from "./state/drivers/pki.js";
import { clusterObjects } from "./topology/cluster-objects.js";
import type { LabConfig, LabPaths } from "./topology/config.js";

const retryMs = 500;
const exportedKeys = ["ca.crt", "admin.crt", "admin.key"];

const program = new Command("lenj-deploy")
  .description("services for clusters that run as containers or on hosts of their own")
  .showHelpAfterError();

program
  .command("credentials")
  .description("make what is missing of the cluster's authorities, certificates and kubeconfigs, then end")
  .requiredOption("--state <folder>", "where they are kept: pki/ and kubeconfigs/ below it")
  .option("--kubeconfig <file>", "write the administrator's kubeconfig for 127.0.0.1 here too")
  .option("--store-replicas <number>", "store replicas", parseCount, 3)
  .option("--nodes <number>", "nodes", parseCount, 2)
  .option("--port <port>", "port of the api-server on 127.0.0.1", parseCount, Number(process.env["LENJ_PORT"] ?? 6443))
  .option("--grpc-port <port>", "port of its gRPC API on 127.0.0.1", parseCount, Number(process.env["LENJ_GRPC_PORT"] ?? 6444))
  .action(makeCredentials);

program
  .command("join")
  .description("make certificates and kubeconfigs for one more node, then end")
  .requiredOption("--state <folder>", "where the cluster's credentials are kept")
  .requiredOption("--name <name>", "the node's name")
  .requiredOption("--address <address>", "its address")
  .action(({ state, ...node }: { state: string; name: string; address: string }) =>
    issueNodeCredentials({ pki: `${state}/pki`, kubeconfigs: `${state}/kubeconfigs` }, node, new SystemClock().wallMs()),
  );

program
  .command("addons")
  .description("wait for the api-server, add cluster DNS's Service and role to the cluster, then end")
  .requiredOption("--kubeconfig <file>", "kubeconfig of an administrator")
  .action(addAddons);

program
  .command("registry")
  .description("make Lenj's own images where missing and serve the folder to runtimes")
  .requiredOption("--folder <folder>", "where the images are kept")
  .option("--address <address>", "address to listen on", "0.0.0.0")
  .option("--port <port>", "port to listen on", parseCount, 5000)
  .action(runRegistry);

program
  .command("entrance")
  .description("lead connections to the cluster's Services for a program that is outside the network, until standard input ends")
  .requiredOption("--state <folder>", "where the cluster's credentials are kept")
  .action(async ({ state }: { state: string }) =>
    (await import("./backends/compose/drivers/entrance.js")).serveEntrance({ kubeconfigs: `${state}/kubeconfigs` }),
  );

program
  .command("delay")
  .description("hold up what leaves an interface, without the kernel's netem, until SIGTERM; prints a line once it does")
  .argument("<device>", "the interface")
  .argument("<microseconds>", "for how long", parseCount)
  .action(async (device: string, microseconds: number) => {
    const line = await (await import("./backends/netem/drivers/delay-line.js")).startDelayLine(device, microseconds / 1_000);
    process.once("SIGTERM", () => void line.close());
    process.stdout.write(`${device} is slow\n`);
  });

program
  .command("serve", { hidden: true })
  .description("serve the lab API of a Compose lab for as long as it has clients or faults")
  .requiredOption("--state <directory>", "the lab's state directory")
  .action(async ({ state }: { state: string }) => {
    const lab = (await import("./state/drivers/lab-state.js")).readLab(state);
    await (await import("./backends/compose/drivers/server.js")).serveCompose(lab);
    process.exit(0);
  });

interface CredentialsOptions {
  readonly state: string;
  readonly kubeconfig?: string;
  readonly storeReplicas: number;
  readonly nodes: number;
  readonly port: number;
  readonly grpcPort: number;
}

async function makeCredentials({ state, kubeconfig, storeReplicas, nodes, port, grpcPort }: CredentialsOptions): Promise<void> {
  const config: LabConfig = {
    id: "deploy",
    nodes,
    storeReplicas,
    ports: { apiserver: port, grpc: grpcPort, stores: [] },
    containerRuntime: "embedded",
  };
  const paths: LabPaths = {
    state,
    pki: `${state}/pki`,
    kubeconfigs: `${state}/kubeconfigs`,
    logs: `${state}/logs`,
    hosts: `${state}/hosts`,
    sockets: `${state}/sockets`,
  };
  if (kubeconfig !== undefined) checkExportTarget(kubeconfig, state);
  mkdirSync(state, { recursive: true, mode: 0o700 });
  await ensureCredentials(config, paths, new SystemClock().wallMs());
  if (kubeconfig === undefined) return;
  const pem = (file: string): string => readFileSync(`${paths.pki}/${file}`, "utf8");
  const text = formatKubeconfig({
    cluster: "lenj",
    user: "admin",
    server: `https://127.0.0.1:${port}`,
    grpcServer: `127.0.0.1:${grpcPort}`,
    ca: pem("ca.crt"),
    cert: pem("admin.crt"),
    key: pem("admin.key"),
  });
  writeFileSync(kubeconfig, text, { mode: 0o600 });
  // By these `lenj --state FOLDER` knows the cluster, and clients find its gRPC API.
  const folder = dirname(kubeconfig);
  writeFileSync(`${folder}/lab.json`, `${JSON.stringify({ ...config, containers: true }, null, 2)}\n`);
  mkdirSync(`${folder}/pki`, { recursive: true, mode: 0o700 });
  for (const file of exportedKeys) writeFileSync(`${folder}/pki/${file}`, pem(file), { mode: 0o600 });
}

/** The exported files replace only those of an earlier export. */
function checkExportTarget(kubeconfig: string, state: string): void {
  const folder = dirname(kubeconfig);
  const lab = findLab(folder);
  if (lab?.config.containers === true) return;
  if (lab !== undefined) throw new Error(`Cannot write ${kubeconfig}: ${folder} holds another lab`);
  const isOwn = existsSync(kubeconfig) && readFileSync(kubeconfig, "utf8").includes("lenj.dev/grpc");
  const others = resolve(folder) === resolve(state) ? [] : exportedKeys.map((file) => `${folder}/pki/${file}`);
  const taken = [...(isOwn ? [] : [kubeconfig]), ...others].find((file) => existsSync(file));
  if (taken !== undefined) throw new Error(`Cannot overwrite ${taken}: Lenj did not create it`);
}

async function addAddons({ kubeconfig }: { kubeconfig: string }): Promise<void> {
  const client = await createApiClient(await loadKubeconfig(kubeconfig), { clock: new SystemClock() });
  for (const entry of clusterObjects()) {
    const { object } = entry;
    let reported = "";
    for (;;) {
      try {
        await ensureObject(client, entry);
        break;
      } catch (error) {
        // The api-server may not be up, or its namespace not be there yet: said once, then tried until it works.
        const words = error instanceof Error ? error.message : String(error);
        if (words !== reported) process.stderr.write(`Waiting to create ${object.kind ?? ""} ${object.metadata?.name ?? ""}: ${words}\n`);
        reported = words;
        await sleep(retryMs);
      }
    }
    process.stdout.write(`${object.kind ?? ""} ${object.metadata?.name ?? ""} is there\n`);
  }
  await client.close();
}

async function runRegistry({ folder, address, port }: { folder: string; address: string; port: number }): Promise<void> {
  const [{ ensureBuiltInImages }, { ImageStore }, { serveRegistry }] = await Promise.all([
    import("@lenj/images/build"),
    import("@lenj/images/store"),
    import("@lenj/images"),
  ]);
  const made = await ensureBuiltInImages(new ImageStore(folder));
  for (const name of made) process.stdout.write(`made ${name}\n`);
  const close = await serveRegistry({ address, port, folder });
  process.stdout.write(`serving images on ${address}:${port}\n`);
  process.once("SIGTERM", () => void close().then(() => process.exit(0)));
}

function parseCount(text: string): number {
  if (!/^\d+$/.test(text) || Number(text) < 1) throw new InvalidArgumentError("Must be a whole number of at least 1.");
  return Number(text);
}

try {
  await program.parseAsync();
} catch (error) {
  process.stderr.write(`lenj-deploy: ${error instanceof Error ? error.message : String(error)}\n`);
  process.exitCode = 1;
}
