// The open connections of a driver, and how they end together.
import type { Duplex } from "node:stream";
import type { RpcPeer } from "../../port.js";
import { Connection, type ConnectionOptions } from "./connection.js";
import type { HeaderList } from "./header-list.js";
import type { Opening } from "./server-stream.js";

export class Connections {
  readonly #open = new Set<Connection>();
  readonly #idleWaiters: (() => void)[] = [];
  #isDraining = false;

  constructor(private readonly options: ConnectionOptions) {}

  accept(socket: Duplex, peer: RpcPeer, resolve: (list: HeaderList) => Opening): void {
    const connection = new Connection(socket, peer, this.options, resolve, () => this.#onClosed(connection));
    this.#open.add(connection);
    if (this.#isDraining) connection.drain();
  }

  /** Takes no new streams; resolves when the accepted ones have ended. */
  async drain(): Promise<void> {
    this.#isDraining = true;
    for (const connection of this.#open) connection.drain();
    if (this.#open.size > 0) await new Promise<void>((resolve) => this.#idleWaiters.push(resolve));
  }

  close(): void {
    this.#isDraining = true;
    for (const connection of [...this.#open]) connection.destroy();
  }

  #onClosed(connection: Connection): void {
    this.#open.delete(connection);
    if (this.#open.size === 0) for (const resolve of this.#idleWaiters.splice(0)) resolve();
  }
}
