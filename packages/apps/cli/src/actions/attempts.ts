// Runs an experiment again and again from the same state, on a fork of the lab. See fork-keeper.ts and fork-baseline.ts.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { SystemClock } from "@lenj/base";
import { resources } from "@lenj/client";
import type { LoadedExperiment } from "@lenj/experiments/drivers/experiment-file";
import { findExperimentObstacle } from "@lenj/experiments/reset/obstacles";
import { loopbackPortsOf } from "@lenj/experiments/run/loopback-ports";
import { listHealthy } from "@lenj/experiments/run/starting-state";
import { findForkObstacle } from "@lenj/lab/backends";
import { forkOriginVariable, type Lab, readOwnLab, readStatus } from "@lenj/lab/drivers";
import type { corev1 } from "@lenj/proto/k8s";
import { withApiClient } from "../drivers/api-client.js";
import { variablesOf } from "./env.js";
import { type ExperimentOptions, interruptibly } from "./experiment.js";
import { say } from "./experiment-files.js";
import { ForkBaseline } from "./fork-baseline.js";
import type { KeeperResponse } from "./fork-keeper.js";

export interface Attempts {
  /** Call it before each attempt. Resolves with the options of its run. */
  readonly prepare: () => Promise<Pick<ExperimentOptions, "state" | "healthy">>;
  readonly signal: AbortSignal;
}

interface AttemptsOptions extends Pick<LoadedExperiment, "experiment"> {
  /** Each attempt has a cluster of its own. */
  readonly isInProcess: boolean;
  /** They run on the lab itself, without a fork. */
  readonly isInPlace?: boolean | undefined;
  /** A sentence for the user of a lab that has no fork. */
  readonly alternative?: string;
}

/** Throws Error if attempts on a fork could affect the lab in `state`. */
export async function withAttempts<T>(
  { experiment, isInProcess, isInPlace, alternative = "" }: AttemptsOptions,
  state: string,
  work: (attempts: Attempts) => Promise<T>,
): Promise<T> {
  if (isInProcess) return await interruptibly((signal) => work({ prepare: async () => ({ state }), signal }));
  const lab = readOwnLab(state);
  await readStatus(lab); // It must be running.
  const obstacle = isInPlace ? undefined : (findForkObstacle(lab) ?? (await findPortObstacle(lab, loopbackPortsOf(experiment))));
  if (obstacle !== undefined)
    throw new Error(`Cannot run the attempts on a fork of the lab in ${lab.paths.state}: ${obstacle}. ${alternative}`.trim());
  const healthy = await withApiClient(lab, (client) => listHealthy({ client, clock: new SystemClock() }));
  const workOn = ({ prepare, signal }: Attempts): Promise<T> => work({ prepare: async () => ({ ...(await prepare()), healthy }), signal });
  return await interruptibly((signal) =>
    isInPlace ? workOn({ prepare: async () => ({ state }), signal }) : onFork(lab, experiment, signal, workOn),
  );
}

async function onFork<T>(
  lab: Lab,
  experiment: LoadedExperiment["experiment"],
  signal: AbortSignal,
  work: (attempts: Attempts) => Promise<T>,
): Promise<T> {
  const origin = lab.paths.state;
  const keeper = spawn(process.execPath, [process.argv[1] ?? "", "--state", origin, "experiment", "keep-fork"], {
    detached: true,
    windowsHide: true,
    stdio: ["ignore", "ignore", "inherit", "ipc"],
  });
  const exited = once(keeper, "exit");
  say("The attempts run on a temporary fork of the lab");
  // The experiment's commands inherit this environment. Nothing in it may lead to the original, not even a `lenj` that names it.
  process.env[forkOriginVariable] = origin;
  const inherited = Object.entries(variablesOf(lab)).flatMap(([name, value]) => (process.env[name] === value ? name : []));
  const rewind = async (): Promise<Lab> => {
    keeper.send({}, () => {});
    const lost = exited.then((): [KeeperResponse] => [{ error: "the process that manages it has exited" }]);
    const [response] = await Promise.race([once(keeper, "message", { signal }) as Promise<[KeeperResponse]>, lost]).finally(() =>
      signal.throwIfAborted(),
    );
    if ("error" in response) throw new Error(`Cannot start the fork: ${response.error}`);
    const fork = readOwnLab(response.state);
    const own = variablesOf(fork);
    for (const name of inherited) process.env[name] = own[name];
    return fork;
  };
  /** The running fork, with its baseline or the reason why it has none. */
  let current: { readonly state: string; readonly baseline: ForkBaseline | string } | undefined;
  const release = async (): Promise<void> => {
    if (current?.baseline instanceof ForkBaseline) await current.baseline.close();
    current = undefined;
  };
  const prepare: Attempts["prepare"] = async () => {
    if (current !== undefined) {
      const { state, baseline } = current;
      const obstacle = baseline instanceof ForkBaseline ? await baseline.restore(signal) : baseline;
      if (obstacle === undefined) return { state };
      say(`Rewinding the fork, because ${obstacle}`);
      await release();
    }
    const fork = await rewind();
    current = { state: fork.paths.state, baseline: findExperimentObstacle(experiment) ?? (await ForkBaseline.record(fork, signal)) };
    return { state: current.state };
  };
  try {
    return await work({ prepare, signal });
  } finally {
    if (signal.aborted) say("Removing the fork");
    await release();
    if (keeper.connected) keeper.disconnect();
    await exited;
  }
}

/** The fork cannot have these ports. That of the registry is not counted, because it is also a part of image names, which every lab resolves. */
async function findPortObstacle(lab: Lab, used: readonly number[]): Promise<string | undefined> {
  if (used.length === 0) return undefined;
  const { ports, published = [], kind } = lab.config;
  const services = await withApiClient(lab, (client) => client.list<corev1.Service>(resources.services));
  const balanced = services.items.flatMap(({ spec }) => (spec?.type === "LoadBalancer" && spec.ports) || []);
  const own = [
    ...[ports.apiserver, ports.grpc, ports.labApi, ...ports.stores, ...(ports.ingress ?? [])],
    ...[...published, ...balanced].map(({ port }) => port),
    ...(kind?.portMappings ?? []).map(({ hostPort }) => hostPort),
  ];
  const port = used.find((one) => own.includes(one));
  if (port === undefined) return undefined;
  return `the experiment uses localhost:${port}, which leads to the lab and not to the fork. Name the Service in a probe, or in a client's \`forward\``;
}
