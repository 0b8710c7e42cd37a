// What the `docker` wrapper records about the network of the user's kind clusters. It outlives them, as Docker's network does.
import { watchFile } from "node:fs";
import { hostAddressAt, withLock } from "@lenj/base";
import { makeDirectory, readStateFile, writeDurably } from "@lenj/base/durable";
import { userStateDirectory } from "./known-labs.js";

/** A container of the real Docker that is connected to the network. */
export interface AttachedContainer {
  readonly id: string;
  readonly name: string;
  readonly aliases: readonly string[];
  /** On the nodes' network. */
  readonly address: string;
  /** Its TCP ports, and where the host reaches each. */
  readonly ports: readonly { readonly port: number; readonly host: string; readonly hostPort: number }[];
}

export interface KindNetwork {
  /** What the last cluster was told to call it. */
  readonly name: string;
  readonly containers: readonly AttachedContainer[];
}

/** Each cluster relays these addresses itself, so they are among those that clusters keep from each other. */
const containerAddresses = Array.from({ length: 28 }, (_, offset) => hostAddressAt(0, 100 + offset));

const pollMs = 200;

export const kindNetworkFile = (): string => `${userStateDirectory()}/kind-network.json`;

export const readKindNetwork = (): KindNetwork =>
  readStateFile<KindNetwork>(kindNetworkFile(), "Delete it, and connect your containers again.") ?? { name: "kind", containers: [] };

/** The watch keeps no process alive. It polls, because a host's inotify instances are few. */
export const watchKindNetwork = (onChange: () => void): void =>
  void watchFile(kindNetworkFile(), { persistent: false, interval: pollMs }, onChange);

export function changeKindNetwork(change: (network: KindNetwork) => KindNetwork): Promise<void> {
  makeDirectory(userStateDirectory());
  return withLock(`${kindNetworkFile()}.lock`, () => writeDurably(kindNetworkFile(), JSON.stringify(change(readKindNetwork()))));
}

/** Throws Error if there is none. */
export function freeContainerAddress(containers: readonly AttachedContainer[]): string {
  const free = containerAddresses.find((one) => !containers.some(({ address }) => address === one));
  if (free === undefined) throw new Error(`Cannot connect more than ${containerAddresses.length} containers. Disconnect one first.`);
  return free;
}
