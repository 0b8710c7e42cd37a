// Where an experiment runs: on a lab that is up, or on a cluster that it starts in its own process.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { parseYAML } from "@lenj/apimachinery/yaml";
import { SystemClock } from "@lenj/base";
import { type ApiClient, createApiClient, loadKubeconfig } from "@lenj/client";
import { getRaw } from "@lenj/client/raw/read";
import { readBody } from "@lenj/client/raw/transport";
import { NodeTransport } from "@lenj/kubectl/drivers/node-transport";
import type { LabClient } from "@lenj/lab";
import { type Lab, resolveKubectl } from "@lenj/lab/drivers";
import type { RunPorts } from "../run/ports.js";
import type { Tools } from "./commands.js";

/** The default of `lenj up`. */
const inProcessNodes = 3;

export interface Environment extends Tools {
  readonly lab: LabClient;
  readonly client: ApiClient;
  /** What no run here can check. */
  readonly limits: readonly string[];
  readonly readPath: RunPorts["readPath"];
  readonly exec: RunPorts["exec"];
  readonly streamPath?: RunPorts["streamPath"];
  /** Takes absolute paths. */
  readonly applyDirectly?: RunPorts["applyDirectly"];
  close(): Promise<void>;
}

function lazily<T>(create: () => Promise<T>): () => Promise<T> {
  let created: Promise<T> | undefined;
  return () => (created ??= create());
}

/** Takes over `lab`, the client of `stored`. */
export async function openLabEnvironment(stored: Lab, lab: LabClient): Promise<Environment> {
  const state = resolve(stored.paths.state);
  const config = await loadKubeconfig(`${state}/kubeconfig`);
  const client = await createApiClient(config, { clock: new SystemClock() });
  const transport = new NodeTransport(config);
  let directory: string | undefined;
  return {
    lab,
    client,
    limits: [],
    readPath: async (path, signal) => readBody(await getRaw(transport, { path, signal })),
    streamPath: async (path, signal) => (await getRaw(transport, { path, signal })).body,
    exec: (request) => transport.exec(request),
    variables: { LENJ_STATE: state },
    // The namespace that the user or a lesson has selected must not decide where the experiment's objects go.
    kubeconfig: lazily(async () => {
      const config = parseYAML(readFileSync(`${state}/kubeconfig`)).value as { contexts: { context: { namespace?: string } }[] };
      if (config.contexts.every(({ context }) => (context.namespace ?? "default") === "default")) return `${state}/kubeconfig`;
      for (const { context } of config.contexts) delete context.namespace;
      directory = mkdtempSync(`${tmpdir()}/lenj-experiment-`);
      writeFileSync(`${directory}/kubeconfig`, JSON.stringify(config), { mode: 0o600 });
      return `${directory}/kubeconfig`;
    }),
    kubectl: lazily(() => resolveKubectl(state)),
    close: async () => {
      if (directory !== undefined) rmSync(directory, { recursive: true, force: true });
      await Promise.all([client.close(), transport.close()]).finally(() => lab.close());
    },
  };
}

export async function startInProcessEnvironment(seed: number): Promise<Environment> {
  const { startInProcessLab } = await import("@lenj/lab/in-process");
  const { lab, cluster, close } = await startInProcessLab({ nodes: inProcessNodes, seed });
  let directory: string | undefined;
  const temporary = (): string => (directory ??= mkdtempSync(`${tmpdir()}/lenj-experiment-`));
  return {
    lab,
    client: cluster.client,
    limits: ["containers and the replicated store (the in-process backend has fake nodes and keeps objects in memory)"],
    readPath: () => Promise.reject(new Error("Fake nodes have no kubelet API")),
    exec: () => Promise.reject(new Error("Fake nodes run no commands")),
    variables: { LENJ_STATE: undefined },
    kubeconfig: lazily(async () => {
      writeFileSync(`${temporary()}/kubeconfig`, await cluster.kubeconfig(), { mode: 0o600 });
      return `${temporary()}/kubeconfig`;
    }),
    kubectl: lazily(() => resolveKubectl(temporary())),
    applyDirectly: async (files) => {
      const objects = await cluster.apply(files.map((file) => pathToFileURL(file)));
      return new Set(objects.map(({ metadata }) => metadata?.uid ?? ""));
    },
    close: () => close().finally(() => directory && rmSync(directory, { recursive: true, force: true })),
  };
}
