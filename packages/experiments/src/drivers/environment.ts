// Where an experiment runs: on a lab that is up, or on a cluster that it starts in its own process.
import { pathToFileURL } from "node:url";
import { SystemClock } from "@lenj/base";
import { type ApiClient, createApiClient, loadKubeconfig } from "@lenj/client";
import type { LabClient, LabSession } from "@lenj/lab/api/lab-client";
import type { Lab } from "@lenj/lab/state/drivers/lab-state";
import { applyManifests } from "./manifests.js";

/** The default of `lenj up`. */
const inProcessNodes = 3;

export interface Environment {
  readonly lab: LabClient;
  readonly client: ApiClient;
  /** What no run here can check. */
  readonly limits: readonly string[];
  /** Returns the UIDs of all objects in the files. Those that it creates do not outlive the experiment. */
  applyManifests(files: readonly string[], session: LabSession): Promise<ReadonlySet<string>>;
  close(): Promise<void>;
}

/** Takes over `lab`, the client of `stored`. */
export async function openLabEnvironment(stored: Lab, lab: LabClient): Promise<Environment> {
  const client = await createApiClient(await loadKubeconfig(`${stored.paths.state}/kubeconfig`), { clock: new SystemClock() });
  return {
    lab,
    client,
    limits: [],
    applyManifests: (files, session) => applyManifests(stored, files, session),
    close: () => client.close().finally(() => lab.close()),
  };
}

export async function startInProcessEnvironment(seed: number): Promise<Environment> {
  const { startInProcessLab } = await import("@lenj/lab/backends/in-process/drivers/in-process-lab");
  const { lab, cluster, close } = await startInProcessLab({ nodes: inProcessNodes, seed });
  return {
    lab,
    client: cluster.client,
    limits: ["containers and the replicated store (the in-process backend has fake nodes and keeps objects in memory)"],
    applyManifests: async (files) => {
      const objects = await cluster.apply(files.map((file) => pathToFileURL(file))).catch((cause: Error) => {
        throw new Error(`Cannot apply the experiment's manifests: ${cause.message}`, { cause });
      });
      return new Set(objects.map(({ metadata }) => metadata?.uid ?? ""));
    },
    close,
  };
}
