// A store replica whose disk was lost or damaged comes back as a new member in the old one's place.
//
// T1. The old member is removed before an empty disk starts in its place: what it promised and voted can then count no more.
// T2. A replica without data is told that the cluster runs already, from the first leader on: told that it is new, it would take its old place
//     when it starts before the others can object.
// T3. Interrupted at any point, the replica refuses to start with an empty disk, and the same command begins anew.
import { existsSync, rmSync } from "node:fs";
import { renameDurably, writeDurably } from "@lenj/base/durable";
import { ownProgram } from "../../../host/drivers/own-programs.js";
import { tryRun } from "../../../host/drivers/run.js";
import { ordinals, storeAddress, storePorts } from "../../../topology/addresses.js";
import type { LabConfig, LabPaths } from "../../../topology/config.js";
import type { ProcessSpec } from "../../../topology/spec.js";

/** How long the new member may take to have all data; its process goes on, and `lenj replace` begins anew. */
const syncTimeout = "5m";

export interface ReplicaProcess {
  readonly stop: () => Promise<void>;
  readonly start: () => void;
}

export class StoreReplacement {
  /** Replicas that have been added to the running cluster and begin with an empty disk. */
  readonly #joining = new Set<string>();

  constructor(
    private readonly config: LabConfig,
    private readonly paths: LabPaths,
  ) {}

  /** The replicas have elected a leader: from now on the cluster is not new, whatever becomes of their disks. */
  markFounded(): void {
    if (!existsSync(this.#foundedFile)) writeDurably(this.#foundedFile, "");
  }

  /** A process's flags; those of a replica that joins, or lost its data (T2), tell it to ask the others who it is. */
  argsOf({ name, kind, args }: Pick<ProcessSpec, "name" | "kind" | "args">): readonly string[] {
    const asksOthers = kind === "store" && (this.#joining.has(name) || this.#hasLostData(name));
    return asksOthers ? args.map((arg) => arg.replace(/^(--initial-cluster-state)=new$/, "$1=existing")) : args;
  }

  get #foundedFile(): string {
    return `${this.paths.state}/store-founded`;
  }

  /** Where nobody has data any more, nothing that was promised counts, and the cluster begins anew. */
  #hasLostData(name: string): boolean {
    const hasData = (replica: string): boolean => existsSync(`${this.paths.hosts}/${replica}/member/identity.json`);
    return existsSync(this.#foundedFile) && !hasData(name) && ordinals(this.config.storeReplicas).some((n) => hasData(`store-${n}`));
  }

  /** Throws Error when the name is not a replica's, when the others have no quorum without it, or another replacement of it runs. */
  async run(name: string, process: ReplicaProcess): Promise<void> {
    const ordinal = ordinals(this.config.storeReplicas).find((n) => name === `store-${n}`);
    if (ordinal === undefined) throw new Error(`Cannot replace ${name}: only store replicas are replaced`);
    if (this.config.storeReplicas === 1)
      throw new Error(`Cannot replace ${name}: it is the only replica, and nobody else has its data. Restore a snapshot instead`);
    if (this.#joining.has(name)) throw new Error(`${name} is being replaced already`);
    const peerURL = `https://${storeAddress(ordinal)}:${storePorts.peer}`;
    const folder = `${this.paths.hosts}/${name}`;
    const member = (...args: string[]): Promise<string> => this.#member(ordinal, args);

    await this.#checkQuorumWithout(name, member);
    await process.stop();
    const id = await this.#idOf(peerURL, member);
    if (id !== undefined) await member("remove", id);
    if (existsSync(folder)) {
      rmSync(`${folder}.old`, { recursive: true, force: true });
      renameDurably(folder, `${folder}.old`);
    }
    await member("add", name, `--peer-urls=${peerURL}`);
    this.#joining.add(name);
    try {
      process.start();
      await member("add", name, `--peer-urls=${peerURL}`, "--auto-promote", `--timeout=${syncTimeout}`);
    } finally {
      this.#joining.delete(name);
    }
  }

  /** A replica that still runs is not stopped for a replacement that the others cannot agree on. */
  async #checkQuorumWithout(name: string, member: (...args: string[]) => Promise<string>): Promise<void> {
    const known = (await member("list")).split("\n").map((line) => line.split(", "));
    const others = known.filter(([, state, other]) => state !== undefined && other !== name);
    const up = others.filter(([, state]) => state === "started").length;
    const needed = Math.floor(this.config.storeReplicas / 2) + 1;
    if (up < needed) throw new Error(`Cannot replace ${name}: ${needed} other replicas must be up to agree on it, and ${up} are`);
  }

  async #idOf(peerURL: string, member: (...args: string[]) => Promise<string>): Promise<string | undefined> {
    const lines = (await member("list")).split("\n").map((line) => line.split(", "));
    return lines.find((fields) => fields[3] === peerURL)?.[0];
  }

  /** `lenj-store member ...` at the other replicas. */
  async #member(ordinal: number, args: readonly string[]): Promise<string> {
    const others = ordinals(this.config.storeReplicas).filter((n) => n !== ordinal);
    const pki = `${this.paths.pki}/etcd`;
    const { code, stdout, stderr } = await tryRun(process.execPath, [
      ...[ownProgram("store"), "member", ...args],
      `--endpoints=${others.map((n) => `https://${storeAddress(n)}:${storePorts.client}`).join(",")}`,
      ...[`--cacert=${pki}/ca.crt`, `--cert=${pki}/client.crt`, `--key=${pki}/client.key`],
    ]);
    if (code === 0) return stdout;
    const reasons = [...stdout.matchAll(/^Refused: (.*)$/gm)].map(([, reason]) => reason);
    throw new Error(reasons.length > 0 ? reasons.join(" ") : stderr.trim().replace(/^Error: /, ""));
  }
}
