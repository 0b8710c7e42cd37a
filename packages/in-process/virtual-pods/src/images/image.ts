import type { Random } from "@lenj/base";
import type { Command, Process } from "@lenj/shell/process";
import type { MountedFiles } from "../containers/mounts.js";
import type { ProcessTable } from "../containers/processes.js";
import type { Client } from "../network/dns.js";
import type { Handler } from "../network/messages.js";

/** What the commands of an image can use beside their Process. */
export interface System extends Client {
  readonly random: Random;
  readonly user: { readonly uid: number; readonly gid: number; readonly groups: readonly number[] };
  readonly files: MountedFiles;
  readonly processes: ProcessTable;
  /** As the pod specifies it. */
  readonly imageName: string;
  /** Serves until `signal` aborts. The result stops accepting connections, and resolves when the open requests are done. */
  listen(port: number, handler: Handler, signal: AbortSignal): () => Promise<unknown>;
  /** Resolves when the container has had that much CPU time. */
  useCPU(cpuMs: number): Promise<void>;
  /** Uses CPU time and memory until the result is called. */
  hold(load: { readonly millicores?: number; readonly memoryBytes?: number }): () => void;
  /**
   * The state of a program, as plain data that it changes in place. After a checkpoint, a container's first process is called again and
   * gets its earlier state. Calls with different fields share one object.
   */
  memoryOf<Memory extends object>(caller: Process, initial: Memory): Memory;
  /** Sends SIGTERM to the container's first process. */
  terminate(): void;
}

export interface Image {
  readonly entrypoint?: readonly string[];
  readonly cmd?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  readonly uid?: number;
  readonly workingDir?: string;
  readonly files?: Readonly<Record<string, string>>;
  commands(system: System): Readonly<Record<string, Command>>;
}

export const mebibyte = 2 ** 20;
