// One-shot and supporting services for clusters without a supervisor: a Compose lab, or one process per host.
//
// The addresses are those of topology/addresses.ts, so that a lab's certificates fit.
import { setTimeout as sleep } from "node:timers/promises";
import { messageOf, SystemClock } from "@lenj/base";
import { type ApiClient, createApiClient, type KubeObject, loadKubeconfig, resources } from "@lenj/client";
import { Command, InvalidArgumentError } from "commander";
import { createCredentials, importCredentials } from "./backends/compose/drivers/credentials.js";
import type { RegistryOptions } from "./backends/compose/drivers/registries.js";
import { isStartedByCompose } from "./backends/compose/status.js";
import { announceLocalRegistry } from "./backends/drivers/announce-registry.js";
import { ensureObject } from "./backends/drivers/ensure-object.js";
import { findLab, labPaths, readLab } from "./state/drivers/lab-state.js";
import { issueNodeCredentials } from "./state/drivers/pki.js";
import { readPage } from "./status/drivers/read-page.js";
import { clusterAddress } from "./topology/addresses.js";
import { clusterObjects } from "./topology/cluster-objects.js";
import { ingressObjects } from "./topology/ingress-objects.js";

const retryMs = 500;
const parsePorts = (text: string): number[] => text.split(",").map(parseCount);

const program = new Command("lenj-deploy")
  .description("services for clusters that run as containers or on hosts of their own")
  .showHelpAfterError();

program
  .command("credentials")
  .description("create the cluster's missing CAs, certificates and kubeconfigs, then exit")
  .requiredOption("--state <directory>", "where they are kept: pki/ and kubeconfigs/ below it")
  .option("--kubeconfig <file>", "write the administrator's kubeconfig for 127.0.0.1 here too")
  .option("--store-replicas <number>", "store replicas", parseCount, 3)
  .option("--apiservers <number>", "API servers; several need a load balancer", parseCount, 1)
  .option("--egress <value>", '"off" if the nodes have no egress')
  .option("--project <name>", "the Compose project that runs the cluster")
  .option("--nodes <number>", "nodes", parseCount, 2)
  .option("--port <port>", "port of the api-server on 127.0.0.1", parseCount, Number(process.env["LENJ_PORT"] ?? 6443))
  .option("--grpc-port <port>", "port of its gRPC API on 127.0.0.1", parseCount, Number(process.env["LENJ_GRPC_PORT"] ?? 6444))
  .option("--store-ports <ports>", "ports of the store members on 127.0.0.1, separated by commas", parsePorts)
  .option("--ingress-ports <ports>", "HTTP and HTTPS ports of Ingresses on 127.0.0.1, separated by a comma", parsePorts)
  .option("--registry-port <port>", "port of the image registry on 127.0.0.1", parseCount)
  .option("--owner-of <file>", "give the exported files to the owner of their directory or, if Docker created it, of this file")
  .action(createCredentials);

program
  .command("import", { hidden: true })
  .description("copy the credentials and configuration of a lab of `lenj up`, then exit")
  .argument("<from>", "the lab's state directory")
  .argument("<to>", "where the containers read them")
  .action((from: string, to: string) => importCredentials(readLab(from), to));

program
  .command("join")
  .description("create certificates and kubeconfigs for one more node, then exit")
  .requiredOption("--state <directory>", "where the cluster's credentials are kept")
  .requiredOption("--name <name>", "the node's name")
  .requiredOption("--address <address>", "its address")
  .action(({ state, ...node }: { state: string; name: string; address: string }) =>
    issueNodeCredentials(labPaths(state), node, new SystemClock().wallMs(), clusterAddress(findLab(state)?.config ?? {})),
  );

program
  .command("addons")
  .description("wait for the api-server, add cluster DNS's Service and role to the cluster, then exit")
  .requiredOption("--kubeconfig <file>", "kubeconfig of an administrator")
  .option("--state <directory>", "also add the objects for this lab's ingress proxy and registry")
  .option("--wait-for <url>", "exit only when this HTTP URL responds with 200")
  .action(addAddons);

program
  .command("registry")
  .description("build the missing built-in images and serve the directory to runtimes")
  .requiredOption("--folder <directory>", "where the images are kept")
  .option("--address <address>", "address to listen on", "0.0.0.0")
  .option("--port <port>", "port to listen on", parseCount, 5000)
  .option("--push-port <port>", "port of a second registry that accepts pushes without authentication", parseCount)
  .option("--host-port <port>", "where the push port is published on the host; it names the images that pods push", parseCount)
  .option("--owner-of <file>", "run as the owner of this file")
  .option("--lab-only", "close connections that do not come from a host of the lab's network")
  .action(async (options: RegistryOptions) => (await import("./backends/compose/drivers/registries.js")).runRegistry(options));

program
  .command("host-registry")
  .description("accept pushes to the directory on 127.0.0.1, from its owner and root")
  .requiredOption("--folder <directory>", "where the images are kept")
  .requiredOption("--port <port>", "port to listen on", parseCount)
  .option("--owner-of <file>", "run as the owner of this file")
  .action(async (options: RegistryOptions) => (await import("./backends/compose/drivers/registries.js")).runHostRegistry(options));

program
  .command("pod-agent")
  .description("inject the faults that standard input requests into this node's pods, until it is closed")
  .requiredOption("--kubeconfig <file>", "kubeconfig of an administrator")
  .action(async ({ kubeconfig }: { kubeconfig: string }) => {
    await (await import("./backends/compose/drivers/pod-agent.js")).servePodAgent(kubeconfig);
    process.exit();
  });

program
  .command("gateway")
  .description("forward the published ports of a Compose lab to Ingresses and Services")
  .requiredOption("--state <directory>", "where the cluster's credentials are kept")
  .option("--node-ports <range>", "node ports to listen on, such as 30080 or 30000-30009", parseRange, [])
  .action(async ({ state, nodePorts }: { state: string; nodePorts: number[] }) =>
    (await import("./backends/compose/drivers/gateway.js")).serveGateway(readLab(state), nodePorts),
  );

program
  .command("delay")
  .description("delay an interface's outgoing packets without netem, until SIGTERM; prints a line when it has started")
  .argument("<device>", "the interface")
  .argument("<microseconds>", "for how long", parseCount)
  .action(async (device: string, microseconds: number) => {
    const { startDelayLine } = await import("./backends/faults/network/drivers/delay-line.js");
    const line = await startDelayLine(device, microseconds / 1_000, undefined, true);
    process.once("SIGTERM", () => void line.close());
    process.stdout.write(`${device} is slow\n`);
  });

program
  .command("serve", { hidden: true })
  .description("serve the lab API of a Compose lab for as long as it has clients or faults")
  .requiredOption("--state <directory>", "the lab's state directory")
  .action(async ({ state }: { state: string }) => {
    await (await import("./backends/compose/drivers/server.js")).serveCompose(readLab(state));
    process.exit(0);
  });

async function addAddons({ kubeconfig, state, waitFor }: { kubeconfig: string; state?: string; waitFor?: string }): Promise<void> {
  const client = await createApiClient(await loadKubeconfig(kubeconfig), { clock: new SystemClock() });
  const config = state === undefined ? undefined : readLab(state).config;
  const { ingress, registry } = config?.ports ?? {};
  for (const entry of [...clusterObjects(), ...(ingress === undefined ? [] : ingressObjects())])
    await retry(`${entry.object.kind} ${entry.object.metadata?.name}`, () => ensureObject(client, entry));
  if (registry !== undefined) await retry("ConfigMap local-registry-hosting", () => announceLocalRegistry(client, registry));
  if (config !== undefined && !isStartedByCompose(config)) await retry("the list of nodes", () => deleteNodesAbove(client, config.nodes));
  await client.close();
  if (waitFor !== undefined) await retry(waitFor, async () => (await readPage(waitFor)) ?? Promise.reject(new Error("no response")));
}

/** `lenj up --nodes` may ask for fewer than the last start. */
async function deleteNodesAbove(client: ApiClient, count: number): Promise<void> {
  for (const { metadata: { name = "" } = {} } of (await client.list<KubeObject>(resources.nodes)).items)
    if (Number(/^node-(\d+)$/.exec(name)?.[1]) > count) await client.delete(resources.nodes, { name });
}

/** Compose gives up the whole start if a one-shot service fails. */
async function retry(what: string, attempt: () => Promise<unknown>): Promise<void> {
  for (let reported = ""; ; await sleep(retryMs))
    try {
      await attempt();
      return void process.stdout.write(`${what} is ready\n`);
    } catch (error) {
      if (messageOf(error) !== reported) process.stderr.write(`Waiting for ${what}: ${messageOf(error)}\n`);
      reported = messageOf(error);
    }
}

function parseRange(text: string): number[] {
  const [first = 0, last = first] = text.split("-").map(parseCount);
  if (first < 30_000 || last < first || last > 32_767) throw new InvalidArgumentError("Must be within 30000-32767.");
  return Array.from({ length: last - first + 1 }, (_, offset) => first + offset);
}

function parseCount(text: string): number {
  if (!/^\d+$/.test(text) || Number(text) < 1) throw new InvalidArgumentError("Must be a whole number of at least 1.");
  return Number(text);
}

program.parseAsync().catch((error: unknown) => {
  process.stderr.write(`lenj-deploy: ${messageOf(error)}\n`);
  process.exit(1);
});
