// A node for integration tests: runs as the first process of a node sandbox, with a container runtime, a kubelet and an
// in-memory api-server, and does what its parent asks over the process channel.
import { spawn } from "node:child_process";
import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { type LogFields, type Logger, outcomeOf, SystemClock, SystemRandom, silentLogger } from "@lenj/base";
import { eventually } from "@lenj/base/testing";
import {
  type ApiClient,
  createApiClient,
  formatKubeconfig,
  type GroupVersionResource,
  type KubeObject,
  parseKubeconfig,
  resources,
} from "@lenj/client";
import { FakeApiClient } from "@lenj/client/testing";
import { HealthChecks, parseFlags } from "@lenj/component-base";
import { type Conversation, talkToCommand, talkToPort } from "@lenj/streaming/testing";
import { Registry } from "prom-client";
import { decideConfig } from "../config/config.js";
import { type HostKubelet, startKubelet } from "../drivers/host-kubelet.js";
import { kubeletFlags } from "../options.js";
import { startServer } from "../process.js";
import type { KubeletServer } from "../server/drivers/kubelet-server.js";
import { startContainerd } from "./containerd-node.js";
import { startEmbeddedRuntime } from "./embedded-node.js";
import { startUpstreamKubelet } from "./upstream-node.js";

export interface HostRequest {
  readonly id: number;
  readonly method:
    | "start"
    | "create"
    | "get"
    | "list"
    | "delete"
    | "update"
    | "updateStatus"
    | "leave"
    | "restart"
    | "restartAlone"
    | "run"
    | "command"
    | "port"
    | "metrics"
    | "shutDown"
    | "stop";
  readonly args: readonly unknown[];
}

/** What a client of the kubelet's streams says, as it travels over the process channel. */
export interface StreamRequest extends Omit<Conversation, "input"> {
  /** Standard input, or what is sent to the port. */
  readonly text?: string;
}

const [directory = "", runtime = "containerd", upstreamKubelet = ""] = process.argv.slice(2);
const clock = new SystemClock();
const random = new SystemRandom();
let client: ApiClient = new FakeApiClient({ clock });
let host: HostKubelet | undefined;
let server: KubeletServer | undefined;
let metrics = new Registry();
let endpoint = "";

const logger: Logger = process.env["LENJ_TEST_LOG"] === undefined ? silentLogger : stderrLogger({});

function stderrLogger(base: LogFields): Logger {
  const write = (level: string) => (message: string, fields?: LogFields) =>
    process.stderr.write(`${level} ${message} ${JSON.stringify({ ...base, ...fields })}\n`);
  return {
    error: write("E"),
    warn: write("W"),
    info: write("I"),
    debug: write("D"),
    isDebugEnabled: true,
    child: (fields) => stderrLogger({ ...base, ...fields }),
  };
}

async function start(flags: readonly string[], api: ApiClient = client): Promise<void> {
  const values = parseFlags(kubeletFlags, [
    "--kubeconfig=none",
    "--hostname-override=n1",
    "--node-ip=127.0.0.1",
    `--root-dir=${directory}/kubelet`,
    `--pod-log-dir=${directory}/log/pods`,
    `--container-log-dir=${directory}/log/containers`,
    `--container-runtime-endpoint=${endpoint}`,
    "--cluster-dns=10.96.0.10",
    "--cluster-domain=cluster.local",
    // The disk is the host's own, and may be full.
    "--eviction-hard=memory.available<100Mi",
    ...flags,
  ]).values;
  metrics = new Registry();
  host = await startKubelet(decideConfig(values), { client: api, clock, random, logger, metrics });
  const context = { clock, logger, health: new HealthChecks(), metrics };
  server = await startServer(values, { host, client, context });
}

/** What a controller-manager does for new nodes; the embedded runtime needs it. */
async function assignPodRange(): Promise<void> {
  const key = { name: "n1" };
  await eventually("the node to register", () => client.get(resources.nodes, key));
  const body = { spec: { podCIDR: "10.244.77.0/24", podCIDRs: ["10.244.77.0/24"] } };
  await client.patch(resources.nodes, key, { type: "merge", body });
}

const handlers: Record<HostRequest["method"], (...args: never[]) => Promise<unknown>> = {
  async start(...flags: string[]) {
    await mkdir(join(directory, "log"), { recursive: true });
    if (runtime === "containerd") endpoint = (await startContainerd(directory)).endpoint;
    else if (runtime === "lenj") endpoint = await startEmbeddedRuntime(directory);
    else endpoint = runtime;
    if (upstreamKubelet === "") await start(flags);
    else client = await startUpstreamKubelet(directory, upstreamKubelet, endpoint);
    if (runtime === "lenj") await assignPodRange();
  },
  /** Until the next restart there is no kubelet. */
  async leave() {
    await server?.close();
    await host?.close();
    server = undefined;
    host = undefined;
  },
  async restart(...flags: string[]) {
    await this.leave();
    await start(flags);
  },
  /** With an api-server that is not there: nobody listens in the node sandbox. */
  async restartAlone(...flags: string[]) {
    await this.leave();
    const kubeconfig = formatKubeconfig({ cluster: "none", user: "n1", server: "https://127.0.0.1:6443", ca: "", cert: "", key: "" });
    await start(flags, await createApiClient(await parseKubeconfig(kubeconfig, { folder: directory, origin: "the test" })));
  },
  create: (gvr: keyof typeof resources, object: KubeObject) => client.create(resources[gvr] as GroupVersionResource, object),
  get: (gvr: keyof typeof resources, namespace: string, name: string) =>
    client.get(resources[gvr] as GroupVersionResource, { namespace, name }).catch(() => undefined),
  list: async (gvr: keyof typeof resources) => (await client.list(resources[gvr] as GroupVersionResource)).items,
  update: (gvr: keyof typeof resources, object: KubeObject) => client.update(resources[gvr] as GroupVersionResource, object),
  updateStatus: (gvr: keyof typeof resources, object: KubeObject) =>
    client.update(resources[gvr] as GroupVersionResource, object, { subresource: "status" }),
  delete: (gvr: keyof typeof resources, namespace: string, name: string, grace?: number) =>
    client.delete(resources[gvr] as GroupVersionResource, { namespace, name }, grace === undefined ? {} : { gracePeriodSeconds: grace }),
  run: (program: string, ...args: string[]) =>
    outcomeOf(spawn(program, args), "").then(
      ({ code, stdout, stderr }) => ({ code, text: stdout + stderr }),
      (error: Error) => ({ code: -1, text: error.message }),
    ),
  async command({ text, ...conversation }: StreamRequest) {
    const { stdout, stderr, status } = await talkToCommand({ ...conversation, ...(text !== undefined && { input: Buffer.from(text) }) });
    return { stdout: stdout.toString(), stderr: stderr.toString(), status };
  },
  async port({ text = "", ...conversation }: StreamRequest, port: number) {
    const { answer, error } = await talkToPort({ ...conversation, input: Buffer.from(text) }, port);
    return { answer: answer.toString(), error };
  },
  metrics: () => metrics.metrics(),
  shutDown: () => host?.kubelet.shutDown() ?? Promise.resolve(),
  async stop() {
    await server?.close();
    await host?.close();
  },
};

process.on("message", (request: HostRequest) => {
  void (handlers[request.method] as (...args: unknown[]) => Promise<unknown>)(...request.args).then(
    (result) => process.send?.({ id: request.id, result }),
    (error: unknown) => process.send?.({ id: request.id, error: error instanceof Error ? (error.stack ?? error.message) : String(error) }),
  );
});
// The parent is gone: so is the test.
process.on("disconnect", () => process.exit(0));
