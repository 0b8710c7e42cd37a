// Records of sandboxes and containers on disk: one file each, with a line of JSON for each time that it was written.
//
// D1. The last complete line counts. A file begins as a draft that is renamed, and is then added to: replacing it each time would make
//     the file system write it out each time.
// D2. CRI messages are kept in their wire form, so that fields unknown to this version survive.
// D3. Only a directory with a record or its draft is removed at startup: --root may name a directory that holds other files.

import { appendFileSync, existsSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { getOrInsert } from "@lenj/base";
import { removeTree } from "@lenj/component-base";
import { ContainerConfig, PodSandboxConfig } from "@lenj/proto/cri";
import type { ContainerRecord, SandboxRecord } from "../../core/records.js";

/** After so many the file is replaced. */
const linesMax = 8;

interface RecordCodec<T> {
  encode(record: T): unknown;
  decode(stored: never): T;
}

export class RecordStore<T extends { readonly id: string }> {
  /** Written to each file since this process made it. */
  readonly #lines = new Map<string, number>();

  constructor(
    readonly directory: string,
    private readonly fileName: string,
    private readonly codec: RecordCodec<T>,
  ) {
    mkdirSync(directory, { recursive: true, mode: 0o711 });
  }

  /** Directory of one record's other files. */
  directoryOf(id: string): string {
    return `${this.directory}/${id}`;
  }

  write(record: T): void {
    const directory = this.directoryOf(record.id);
    const file = `${directory}/${this.fileName}`;
    const line = JSON.stringify(this.codec.encode(record), (_, value: unknown) => (typeof value === "bigint" ? String(value) : value));
    const lines = this.#lines.get(record.id) ?? 0;
    if (lines > 0) appendFileSync(file, `\n${line}`);
    else {
      mkdirSync(directory, { recursive: true, mode: 0o711 });
      writeFileSync(`${file}.draft`, line, { mode: 0o600 });
      renameSync(`${file}.draft`, file);
    }
    this.#lines.set(record.id, (lines + 1) % linesMax);
  }

  remove(id: string): void {
    this.#lines.delete(id);
    const directory = this.directoryOf(id);
    if (!existsSync(directory)) return;
    // D3: the draft is removed last, so the next start finishes an interrupted removal.
    const draft = `${this.fileName}.draft`;
    if (existsSync(join(directory, this.fileName))) renameSync(join(directory, this.fileName), join(directory, draft));
    for (const name of readdirSync(directory)) if (name !== draft) removeTree(join(directory, name));
    removeTree(directory);
  }

  /** All records. Directories with only a draft or an unreadable record are removed and passed to `onSwept`. */
  load(onSwept: (id: string) => void): T[] {
    const records: T[] = [];
    for (const id of readdirSync(this.directory)) {
      const file = join(this.directoryOf(id), this.fileName);
      if (!existsSync(file) && !existsSync(`${file}.draft`)) continue;
      try {
        records.push(this.codec.decode(lastComplete(readFileSync(file, "utf8")) as never));
      } catch {
        onSwept(id);
        removeTree(this.directoryOf(id));
      }
    }
    return records;
  }
}

/** Throws when there is none. */
function lastComplete(text: string): unknown {
  const start = text.lastIndexOf("\n");
  try {
    return JSON.parse(text.slice(start + 1));
  } catch (error) {
    if (start < 0) throw error;
    return lastComplete(text.slice(0, start));
  }
}

type Stored<T> = { [K in keyof T]: T[K] extends bigint ? string : T[K] };

/** A record is written several times with the same config. */
const wireTexts = new WeakMap<object, string>();

function wireTextOf<Config extends object>(config: Config, type: { encode(config: Config): { finish(): Uint8Array } }): string {
  return getOrInsert(wireTexts, config, () => Buffer.from(type.encode(config).finish()).toString("base64"));
}

export const containerCodec: RecordCodec<ContainerRecord> = {
  encode: (record) => ({ ...record, config: wireTextOf(record.config, ContainerConfig) }),
  decode: (stored: Stored<ContainerRecord> & { config: string & ContainerConfig }) => ({
    ...stored,
    config: ContainerConfig.decode(Buffer.from(stored.config, "base64")),
    createdAt: BigInt(stored.createdAt),
    state: decodeState(stored.state),
  }),
};

function decodeState(state: ContainerRecord["state"]): ContainerRecord["state"] {
  if (state.name === "running") return { ...state, startedAt: BigInt(state.startedAt) };
  if (state.name === "exited") return { ...state, startedAt: BigInt(state.startedAt), finishedAt: BigInt(state.finishedAt) };
  return state;
}

export const sandboxCodec: RecordCodec<SandboxRecord> = {
  encode: (record) => ({ ...record, config: wireTextOf(record.config, PodSandboxConfig) }),
  decode: (stored: Stored<SandboxRecord> & { config: string & PodSandboxConfig }) => ({
    ...stored,
    config: PodSandboxConfig.decode(Buffer.from(stored.config, "base64")),
    createdAt: BigInt(stored.createdAt),
  }),
};
