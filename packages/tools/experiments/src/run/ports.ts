// What a run needs from outside. drivers/host-ports.ts provides it for the command line, and submitted/ports.ts for the dashboard.
import type { Clock } from "@lenj/base";
import type { ApiClient, ServedResource } from "@lenj/client";
import type { RawTransport } from "@lenj/client/raw/transport";
import type { LabClient } from "@lenj/lab";
import type { Check, ClientLoad, Command } from "../experiment.js";
import type { ClientRecord, Series } from "../record.js";
import type { BaselineOptions } from "./baseline.js";
import type { HTTPRequest, HTTPResponse } from "./requests.js";

export class CommandError extends Error {
  /** `end` is the exit code, or why there is none. */
  constructor(
    readonly end: number | "not-started" | "killed",
    message: string,
  ) {
    super(message);
  }
}

/** How a program ended, with its standard error on one short line. */
export function describeEnd(end: string, errors: string, lengthMax = 500): string {
  const all = errors.trim().replace(/\p{Cc}+/gu, " ");
  const words = all.length > lengthMax ? `${all.slice(0, lengthMax / 2)} ... ${all.slice(-lengthMax / 2)}` : all;
  return `${end}${words && `: ${words}`}`;
}

export interface RunPorts {
  readonly lab: LabClient;
  readonly client: ApiClient;
  readonly clock: Clock;
  /** What no run here can check. */
  readonly limits: readonly string[];
  /** How many other tasks of the host run or wait for a CPU now, for each CPU. */
  readonly readRunQueue?: () => number;
  /** Stops synchronous work that takes too long, and then returns undefined. Absent in a browser. */
  readonly runWithin?: (<T>(timeoutMs: number, work: () => T) => T | undefined) | undefined;
  /** The run closes it. */
  readonly network: Network;
  discover(): Promise<readonly ServedResource[]>;
  /** The body of a GET request to the API server. */
  readonly readPath: (path: string, signal: AbortSignal) => Promise<string>;
  /** The same as it arrives. Absent where containers are not real, and so write no logs. */
  readonly streamPath?: ((path: string, signal: AbortSignal) => Promise<AsyncIterable<string>>) | undefined;
  /** These two return standard output, and reject with a CommandError that has the end of standard error. */
  kubectl(args: readonly string[], signal: AbortSignal): Promise<string>;
  run(command: Command & { readonly namespace: string }, signal: AbortSignal): Promise<string>;
  readonly exec: RawTransport["exec"];
  /** The value of kubectl's --filename for a file that the experiment names. */
  filenameOf(file: string): string;
  /** For a cluster that ends with the run: applies files to the default namespace without kubectl, and returns their objects' UIDs. */
  readonly applyDirectly?: ((files: readonly string[]) => Promise<ReadonlySet<string>>) | undefined;
  /** Resolves when each kind of operation that the client has tried has succeeded. The client is killed when `signal` aborts. */
  startClient(load: ClientLoad, baseline: BaselineOptions): Promise<RunningClient>;
  /** The pods of the stores' members that acknowledge writes now, as targets. */
  listPrimaries?(): readonly string[];
}

/** An address is HOST:PORT, as a pod in `namespace` would write it. */
export interface Network {
  /** From now on, each connection looks up its host in cluster DNS, and not through the API. Absent in a simulation. */
  useClusterDNS?(): Promise<void>;
  /** A round trip to the relay that all connections pass. It does not enter the lab's network. */
  pingRelay?(signal: AbortSignal): Promise<void>;
  /** Starts what a connection to `address` needs, so that the first one does not take longer. */
  prepare(address: string): Promise<void>;
  /** Each request has its own connection. */
  request(address: string, namespace: string, request: HTTPRequest, signal: AbortSignal): Promise<HTTPResponse>;
  checkPort(check: Check<"tcp" | "grpc">, signal: AbortSignal): Promise<void>;
  close(): Promise<void>;
}

export interface ClientCalls extends Series {
  /** When the oldest operation that has not completed began. */
  readonly openSinceMs: number | undefined;
  /** When the latest conflict began. */
  readonly conflictMs?: number | undefined;
}

/** Times are those of `clock.monotonicMs`. */
export interface RunningClient {
  readonly load: ClientLoad;
  log(): string;
  /** Its operations by kind, with times since `startMs`. None once the client has failed, which says nothing about the data store. */
  observe(startMs: number): readonly ClientCalls[];
  /** From now on, the members of its store have this long to converge. */
  onFaultsEnded?(convergeWithinMs: number): void;
  finish(startMs: number, signal: AbortSignal): Promise<{ record: ClientRecord; failures: string[] }>;
}
