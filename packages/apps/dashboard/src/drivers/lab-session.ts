// The connections to one run of a lab, and everything that is cached about it.
//
// L1. A run is identified by its supervisor, address and credentials. A restart, a rewind, a restore and a new lab are all another run.
// L2. A closed session accepts no call: another lab may have taken its ports.
import { readFileSync } from "node:fs";
import { abortable, FastClock, SystemClock } from "@lenj/base";
import { allowListeners } from "@lenj/base/listeners";
import { type ClientConfig, createApiClient, loadKubeconfig } from "@lenj/client";
import { createEtcdClient } from "@lenj/etcd-client";
import { createLabRuns } from "@lenj/experiments/drivers/submitted-runs";
import { NodeTransport } from "@lenj/kubectl/drivers/node-transport";
import { connectLab, describeStopped, isUp, type Lab, readLabPid, readOwnLab } from "@lenj/lab/drivers";
import type { Handler } from "../protocol/dispatcher.js";
import type { ClusterAccess, StoreMember } from "../service/access.js";
import { createCommandHandlers } from "../service/commands.js";
import { startReadService } from "../service/reads.js";

export interface LabRun {
  readonly identity: string;
  readonly stored: Lab;
  readonly config: ClientConfig;
}

export interface LabSession {
  readonly access: ClusterAccess;
  readonly handlers: readonly Handler[];
  /** Fails the running calls and all later ones with `reason`, which a further call replaces. */
  close(reason: Error): Promise<void>;
}

/** Throws Error if no lab runs in the state directory. */
export async function observeRun(state: string): Promise<LabRun> {
  const stored = readOwnLab(state);
  const pid = readLabPid(stored);
  if (pid === undefined && stored.config.containers === undefined) throw new Error(describeStopped(stored.paths.state));
  const config = await loadKubeconfig(`${stored.paths.state}/kubeconfig`);
  return { stored, config, identity: JSON.stringify([pid, config.server, config.caData, config.clientCertificateData]) };
}

export async function openSession({ stored, config }: LabRun): Promise<LabSession> {
  if (stored.config.containers === undefined && !(await isUp(stored))) throw new Error("The lab is starting or stopping");
  const lab = await connectLab(stored);
  const realClock = new SystemClock();
  const clock = stored.config.clock === undefined ? realClock : new FastClock(realClock, stored.config.clock);
  // A lab that is starting may accept a connection that it never serves. Only the REST client limits the time of its handshake.
  const { grpcServer: _, ...rest } = config;
  const client = await createApiClient(rest, { clock: realClock });
  const transport = new NodeTransport(config);
  const experiments = createLabRuns({ client, transport, lab, clock: realClock }, stored.paths.state);
  const access = { experiments, client, transport, lab, clock, realClock, isBehindAPIServer: true, openStores: () => openStores(stored) };
  const reads = startReadService(access);
  const closed = new AbortController();
  allowListeners(closed.signal);
  let refusal: Error | undefined;
  let closing: Promise<void> | undefined;
  const whileOpen = (handler: Handler): Handler => ({
    ...handler,
    run: (params, context) => {
      if (refusal !== undefined) throw refusal;
      return abortable<unknown>(
        closed.signal,
        (resolve, reject) => void (async () => handler.run(params, context))().then(resolve, reject),
      );
    },
  });
  const release = async (): Promise<void> => {
    await Promise.all([experiments.stop(), reads.close()]);
    await Promise.all([client.close(), transport.close()]);
    lab.close();
  };
  return {
    access,
    handlers: [...reads.handlers, ...createCommandHandlers(access)].map(whileOpen),
    close: (reason) => {
      refusal = reason;
      closed.abort(reason);
      return (closing ??= release());
    },
  };
}

function openStores({ config, paths }: Lab): StoreMember[] {
  const pem = (file: string): Buffer => readFileSync(`${paths.pki}/etcd/${file}`);
  return config.ports.stores.map((port, index) => ({
    name: `store-${index + 1}`,
    client: createEtcdClient({
      endpoints: [`https://127.0.0.1:${port}`],
      tls: { ca: pem("ca.crt"), cert: pem("client.crt"), key: pem("client.key") },
    }),
  }));
}
