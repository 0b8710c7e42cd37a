// Read-only access from outside the simulation: one more API server, on the mirror of the store. It starts at the first request.
//
// O1. Nothing here sets a timer of the simulation, draws from its randomness or changes its state.
import type { APIServer } from "@lenj/apiserver/assembly";
import { createInProcessClient } from "@lenj/apiserver/in-process-client";
import { delay, SeededRandom, silentLogger } from "@lenj/base";
import { type ApiClient, InterceptedClient } from "@lenj/client";
import { assembleAPIServer } from "@lenj/cluster/control-plane";
import { type ActiveFault, LabError, LabService, type LabStatus } from "@lenj/lab";
import type { APIServers } from "./api/api-servers.js";
import { administrator, serveREST } from "./api/exchange.js";
import { rawTransportOf } from "./api/raw-transport.js";
import type { Mirror } from "./store/mirror.js";
import type { LabAccess } from "./types.js";

const readingOperations: readonly string[] = ["flows", "readJournal"];
const refuse = (): Promise<never> => Promise.reject(new LabError("PERMISSION_DENIED", "The observer is read-only"));

export function createObserver(servers: APIServers, mirror: Mirror, lab: LabService): LabAccess & { close(): Promise<void> } {
  const { loop, events } = servers.supervisor;
  const clock = loop.observerClock;
  const start = async (): Promise<{ readonly server: APIServer; readonly client: ApiClient }> => {
    const random = new SeededRandom(0);
    const settings = servers.settings(clock, random);
    const server = await assembleAPIServer({ clock, random, logger: silentLogger, storage: mirror, settings });
    // Its caches and custom resources load in promise jobs.
    await delay(clock, 0);
    return { server, client: createInProcessClient(server, administrator) };
  };
  let started: ReturnType<typeof start> | undefined;
  const open = (): ReturnType<typeof start> => (started ??= start());
  return {
    lab: new ObservedLab(lab, { clock, events }),
    client: new InterceptedClient({
      unary: async (request) => request.send((await open()).client),
      watch: async function* (request) {
        yield* request.send((await open()).client);
      },
      close: async () => {},
    }),
    transport: rawTransportOf(async function* (request) {
      yield* serveREST((await open()).server, request, request.signal);
    }),
    // Not awaited: draining requests takes virtual time, which has ended.
    close: async () => void (await started)?.server.close(),
  };
}

/** It reports the lab's capabilities, but uses only those that read. */
class ObservedLab extends LabService {
  override readonly inject: LabService["inject"] = (fault, options) =>
    options?.dryRun === true ? this.lab.inject(fault, options) : refuse();
  override readonly clear = refuse;
  override readonly heal = refuse;
  override readonly resume = refuse;
  override readonly start = refuse;
  override readonly openSession = refuse;

  constructor(
    readonly lab: LabService,
    ports: ConstructorParameters<typeof LabService>[1],
  ) {
    const operations = Object.entries(lab.backend.operations).map(
      ([name, run]) => [name, readingOperations.includes(name) ? run : refuse] as const,
    );
    super({ ...lab.backend, operations: Object.fromEntries(operations) }, ports);
  }

  override status(): Promise<LabStatus> {
    return this.lab.knownStatus();
  }

  override async faults(): Promise<ActiveFault[]> {
    return this.lab.knownFaults;
  }
}
