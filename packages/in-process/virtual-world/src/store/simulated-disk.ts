import { decodeLatin1, encodeHex, encodeLatin1 } from "@lenj/base/bytes";
import type { StateName } from "@lenj/proto/raft";
import {
  type DataFolder,
  isStateUnusable,
  LevelDatabase,
  noteRefilled,
  type PartialStates,
  type Quarantine,
  type QuarantineMark,
  type StorageEngine,
  type WriteOperation,
} from "@lenj/store/testing";
import type { EventLoop } from "../event-loop.js";
import { type PackedRows, packRows, unpackRows } from "./packed-rows.js";
import { type DiskWrite, type EngineHost, type Rows, SimulatedEngine, store } from "./simulated-engine.js";

export type DatabaseName = "state" | "log";

export type SavedDisk = Readonly<Record<DatabaseName, PackedRows>>;

/** A flipped bit, or a text that no read finds wrong. */
type Damage = { readonly key: string } & ({ readonly value: Uint8Array } | { readonly right: string; readonly wrong: string });

/**
 * A member's disk: its databases and a state that arrived from the leader. Outlives the processes that use it.
 *
 * D1. A crash decides about each write under way by itself (see SimulatedEngine).
 */
export class SimulatedDisk {
  #databases: Record<DatabaseName, Rows> = { state: new Map(), log: new Map() };
  #incoming: Rows | undefined;
  readonly #partials = new Map<string, { readonly name: StateName; readonly rows: Rows }>();
  #pending = new Set<DiskWrite>();
  /** Time of one write, fsync included. */
  fsyncMs: () => number;
  /** Writes fail while it is. */
  isFull = false;
  /** The same with an I/O error. */
  isBroken = false;
  /** A bit of the log was flipped: what reads it refuses to go on. */
  isLogDamaged = false;
  /** What was done to the state, as long as it is there. */
  #damage: Damage | undefined;
  #quarantine: Quarantine | undefined;
  /** Installations of whole states, and those that took the place of a damaged one. */
  installed = 0;
  refilled = 0;
  readonly mark: QuarantineMark = {
    read: () => this.#quarantine,
    write: (quarantine) => {
      this.#quarantine = quarantine;
    },
    clear: () => {
      this.#quarantine = undefined;
    },
  };

  constructor(
    readonly loop: EventLoop,
    readonly label: string,
    fsyncMs: () => number,
  ) {
    this.fsyncMs = fsyncMs;
  }

  /** Damage that is still there to be found: writes and deletions do away with it, too. */
  get isStateDamaged(): boolean {
    if (this.#damage === undefined) return false;
    const stored = this.#databases.state.get(this.#damage.key);
    // A row that loses other revisions is written anew, with the text that it has.
    return "value" in this.#damage ? stored === this.#damage.value : hasText(stored, this.#damage.wrong);
  }

  get isDamaged(): boolean {
    return this.isLogDamaged || this.isStateDamaged;
  }

  get hasIncoming(): boolean {
    return this.#incoming !== undefined;
  }

  /** The synced writes to its two databases. */
  save(): SavedDisk {
    return { state: packRows(this.#databases.state), log: packRows(this.#databases.log) };
  }

  restore({ state, log }: SavedDisk): void {
    this.#databases = { state: unpackRows(state), log: unpackRows(log) };
  }

  folder(host: EngineHost): DataFolder {
    return {
      isQuarantined: () => isStateUnusable(this.mark),
      hasIncoming: () => this.hasIncoming,
      installIncoming: () => {
        if (this.#incoming === undefined) return;
        this.#databases.state = this.#incoming;
        this.#incoming = undefined;
        this.installed += 1;
        if (isStateUnusable(this.mark)) this.refilled += 1;
        noteRefilled(this.mark);
      },
      dropIncoming: () => {
        this.#incoming = undefined;
      },
      open: (name) => {
        const rows = name === "incoming" ? (this.#incoming ?? new Map()) : this.#databases[name];
        return Promise.resolve(new LevelDatabase(new SimulatedEngine(rows, this, host), `${this.label}/${name}`));
      },
    };
  }

  /** States on their way; one that is complete is taken by the next opening. */
  partials(host: EngineHost): PartialStates {
    const keyOf = ({ from, id, index, term }: StateName): string => `${from}-${id}-${index}-${term}`;
    return {
      list: () => [...this.#partials.values()].map(({ name }) => name),
      open: (name) => {
        const partial = this.#partials.get(keyOf(name)) ?? { name, rows: new Map() };
        this.#partials.set(keyOf(name), partial);
        return Promise.resolve(new LevelDatabase(new SimulatedEngine(partial.rows, this, host), `${this.label}/incoming`));
      },
      drop: (name) => void this.#partials.delete(keyOf(name)),
      complete: (name) => {
        this.#incoming = this.#partials.get(keyOf(name))?.rows;
        this.#partials.delete(keyOf(name));
      },
    };
  }

  write(write: DiskWrite): void {
    this.#pending.add(write);
    const failure = this.isFull ? "No space left on device" : this.isBroken ? "Input/output error" : undefined;
    this.loop.after(this.fsyncMs(), () => {
      if (!this.#pending.delete(write)) return;
      if (failure !== undefined) {
        if (this.loop.chance(250)) write.store();
        write.onDone(new Error(`IO error: ${failure}`));
        return;
      }
      write.store();
      write.onDone(undefined);
    });
  }

  /** Power failure. */
  crash(): void {
    const pending = [...this.#pending];
    this.#pending.clear();
    if (this.loop.chance(500)) pending.reverse();
    for (const write of pending) if (this.loop.chance(500)) write.store();
  }

  /** Flips one bit of one stored value. Returns where, or undefined when nothing is stored. */
  flipBit(name: DatabaseName): string | undefined {
    const rows = this.#databases[name];
    const candidates = [...rows].filter(([, value]) => value.length > 0);
    if (candidates.length === 0) return undefined;
    const [key, value] = this.loop.pick(candidates);
    const damaged = Uint8Array.from(value);
    const at = this.loop.random.below(damaged.length);
    damaged[at] = (damaged[at] as number) ^ (1 << this.loop.random.below(8));
    rows.set(key, damaged);
    if (name === "log") this.isLogDamaged = true;
    else this.#damage = { key, value: damaged };
    return `${name} ${encodeHex(encodeLatin1(key))}`;
  }

  /** Changes a stored text, checksum included, so that no read notices. False when it is not there. */
  replaceText(before: string, after: string): boolean {
    const key = [...this.#databases.state].find(([, sealed]) => hasText(sealed, before))?.[0];
    if (key === undefined) return false;
    this.#rewrite(key, before, after);
    this.#damage = { key, right: before, wrong: after };
    return true;
  }

  #rewrite(name: string, before: string, after: string): void {
    const database = new LevelDatabase(engineOver(this.#databases.state), this.label);
    const key = encodeLatin1(name);
    const value = database.get(key) as Uint8Array;
    value.set(encodeLatin1(after), decodeLatin1(value).indexOf(before));
    void database.write([{ type: "put", key, value }]);
  }

  /** The state is about to be sent to another member: what no read notices would be on two of them, which no store can tell from being right. */
  onSending(): void {
    const damage = this.#damage;
    if (damage === undefined || "value" in damage || !this.isStateDamaged) return;
    this.loop.trace(`rot would spread ${this.label}`);
    this.#rewrite(damage.key, damage.wrong, damage.right);
    this.#damage = undefined;
  }
}

const hasText = (row: Uint8Array | undefined, text: string): boolean => row !== undefined && decodeLatin1(row).includes(text);

/** Past the disk: what it is given is there at once. */
function engineOver(rows: Rows): StorageEngine {
  return {
    getSync: (key: Uint8Array) => rows.get(decodeLatin1(key))?.slice(),
    batch: (operations: readonly WriteOperation[]) => {
      store(rows, operations);
      return Promise.resolve();
    },
  } as unknown as StorageEngine;
}
