// A process's calls to others. Each has its own connection, so that calls overtake each other.
import { Connection, DelayWire, type VirtualProcess } from "@lenj/virtual-world";

export class Dialer {
  readonly #streams = new Set<Connection>();

  constructor(
    readonly process: VirtualProcess,
    readonly errorOf: (reason: string) => Error,
  ) {}

  async call<T>(server: VirtualProcess, delayMs: () => number, serve: () => Promise<T>, signal: AbortSignal | undefined): Promise<T> {
    const connection = this.#connect(server, delayMs, delayMs);
    try {
      return await connection.call("", undefined, serve, signal);
    } finally {
      // The server completes a request even if its caller has given up.
      if (signal?.aborted === true) connection.hangUp();
      else connection.close();
    }
  }

  /** `lagMs` delays only the server's messages. */
  async *stream<T>(
    server: VirtualProcess,
    [delayMs, lagMs]: readonly [() => number, () => number],
    serve: (signal: AbortSignal) => AsyncIterable<T>,
    signal: AbortSignal | undefined,
  ): AsyncIterable<T> {
    const connection = this.#connect(server, delayMs, () => delayMs() + lagMs());
    this.#streams.add(connection);
    try {
      yield* connection.stream("", undefined, serve, signal);
    } finally {
      this.#streams.delete(connection);
      connection.close();
    }
  }

  breakStreams(reason?: string): void {
    for (const connection of [...this.#streams]) connection.close(reason);
  }

  #connect(server: VirtualProcess, upMs: () => number, downMs: () => number): Connection {
    return new Connection(this.process, server, (_, to) => new DelayWire(to, to === server ? upMs : downMs), this.errorOf);
  }
}
