// Which network a new pod gets: the first CNI configuration by name, as with containerd, or the built-in one.
//
// Owns:  the built-in network's file among the node's configurations, and its reservations for host-local.
// K1. That file is rewritten only for other ranges, because chained plugins add themselves to it.
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { attempt, type Logger } from "@lenj/base";
import { writeDurably } from "@lenj/base/durable";
import { removeFile } from "@lenj/component-base";
import type { RuntimeCondition } from "@lenj/proto/cri";
import {
  type BuiltInNetwork,
  builtInListOf,
  describeSecondNetwork,
  findChained,
  isConfiguration,
} from "../../core/cni/built-in-network.js";
import { type NetworkList, parseNetworkList } from "../../core/cni/network-list.js";
import { RuntimeError } from "../../core/errors.js";
import type { CNIRecord } from "../../core/records.js";

/** An empty text: there is none. */
export interface NetworkSources {
  /** Comes before the node's own. */
  readonly sharedDirectory: string;
  readonly nodeDirectory: string;
  readonly builtInName: string;
}

const listIn = (directory: string): string[] =>
  directory === "" || !existsSync(directory)
    ? []
    : readdirSync(directory)
        .filter(isConfiguration)
        .sort()
        .map((name) => `${directory}/${name}`);

export class NetworkConfigurations {
  #builtIn: BuiltInNetwork;
  readonly #builtInPath: string;

  constructor(
    private readonly sources: NetworkSources,
    dataDir: string,
    private readonly logger: Logger,
  ) {
    this.#builtIn = { name: sources.builtInName, ranges: [], dataDir };
    this.#builtInPath = `${sources.nodeDirectory}/10-${sources.builtInName}.conflist`;
  }

  get hasBuiltIn(): boolean {
    return this.sources.builtInName !== "";
  }

  setRanges(ranges: readonly string[]): void {
    this.#builtIn = { ...this.#builtIn, ranges };
    const { nodeDirectory } = this.sources;
    if (nodeDirectory === "" || !this.hasBuiltIn) return;
    const text = attempt(() => readFileSync(this.#builtInPath, "utf8"));
    if (ranges.every((range) => text?.includes(`"${range}"`))) return; // K1
    try {
      mkdirSync(nodeDirectory, { recursive: true });
      writeDurably(this.#builtInPath, `${JSON.stringify(builtInListOf(this.#builtIn), undefined, 2)}\n`);
    } catch (error) {
      this.logger.warn("Cannot write the CNI configuration of the built-in network, so no plugin can be chained to it", { error });
    }
  }

  /** The plugins to call for a new pod. Undefined: it gets the built-in network alone. Throws RuntimeError if it can get none. */
  current(): CNIRecord | undefined {
    const { ranges } = this.#builtIn;
    const list = this.#readList();
    const chained = list === undefined ? [] : findChained(list, this.#builtIn);
    if (list !== undefined && chained === undefined) return { list, ranges };
    if (!this.hasBuiltIn) throw new RuntimeError("UNKNOWN", "cni plugin not initialized");
    if (ranges.length === 0) throw new RuntimeError("UNKNOWN", "no pod CIDR was set");
    return list && chained?.length ? { list: { ...list, plugins: chained }, ranges, isChained: true } : undefined;
  }

  describeSecondNetwork(): RuntimeCondition | undefined {
    const [path, { nodeDirectory, builtInName: name }] = [this.#chosenPath(), this.sources];
    if (path === undefined) return undefined;
    return describeSecondNetwork({
      chosen: { path, text: attempt(() => readFileSync(path, "utf8")) ?? "" },
      installed: listIn(nodeDirectory),
      builtIn: this.hasBuiltIn ? { name, path: this.#builtInPath } : undefined,
    });
  }

  /** A plugin that wraps the built-in network runs the real host-local, which must not give these addresses out again. */
  reserve(sandboxID: string, addresses: readonly string[]): void {
    mkdirSync(this.#reservations, { recursive: true });
    // biome-ignore lint/plugin: a reservation ends with the node's power, as its pod does.
    for (const address of addresses) writeFileSync(`${this.#reservations}/${address}`, `${sandboxID}\r\neth0`);
  }

  release(addresses: readonly string[]): void {
    for (const address of addresses) removeFile(`${this.#reservations}/${address}`);
  }

  get #reservations(): string {
    return `${this.#builtIn.dataDir}/${this.#builtIn.name}`;
  }

  #chosenPath(): string | undefined {
    return listIn(this.sources.sharedDirectory)[0] ?? listIn(this.sources.nodeDirectory)[0];
  }

  #readList(): NetworkList | undefined {
    const path = this.#chosenPath();
    try {
      return path === undefined ? undefined : parseNetworkList(readFileSync(path, "utf8"));
    } catch (error) {
      throw new RuntimeError("UNKNOWN", `cni config load failed: ${path}: ${(error as Error).message}`, { cause: error });
    }
  }
}
