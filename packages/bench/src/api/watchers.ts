// Many watches on a few connections. What arrives is counted, not read: a client that costs more than its server would measure itself.
import { setTimeout as sleep } from "node:timers/promises";
import { SystemClock } from "@lenj/base";
import { ClientConnection, type ClientSide, encodeFields, ResponseHead, SendSide } from "@lenj/grpc/testing";
import type { Side } from "./side.js";

/** As many streams as every api-server takes on one connection. */
const watchesEach = 100;
const arrivalMsMax = 60_000;
const newline = 0x0a;

export class Watchers {
  readonly #connections: ClientConnection[] = [];
  #opened = 0;
  #arrived = 0;
  #failure: Error | undefined;
  #onNews: () => void = () => {};

  private constructor(readonly count: number) {}

  static async open(side: Side, path: string, count: number): Promise<Watchers> {
    const watchers = new Watchers(count);
    for (let first = 0; first < count; first += watchesEach) watchers.#connect(side, path, Math.min(watchesEach, count - first));
    await watchers.#until(() => watchers.#opened >= count);
    // Headers may be out before the watch stands.
    await sleep(500);
    return watchers;
  }

  /** Forgets what has arrived; the promise waits for `events` at every watcher. */
  expect(events: number): () => Promise<void> {
    this.#arrived = 0;
    return () => this.#until(() => this.#arrived >= events * this.count);
  }

  close(): void {
    this.#onNews = () => {};
    for (const connection of this.#connections) connection.close();
  }

  #connect(side: Side, path: string, count: number): void {
    const { authority, token } = side.options.credentials;
    const target = `127.0.0.1:${side.port}`;
    const connection = new ClientConnection({
      target,
      tls: { ca: authority },
      connectTimeoutMs: arrivalMsMax,
      clock: new SystemClock(),
      keepAlive: { timeMs: arrivalMsMax, timeoutMs: arrivalMsMax },
    });
    this.#connections.push(connection);
    const block = encodeFields([
      ...([
        [":method", "GET"],
        [":scheme", "https"],
        [":path", path],
        [":authority", target],
      ] as const),
      ...([
        ["authorization", `Bearer ${token}`],
        ["accept", "application/json"],
      ] as const),
    ]);
    const news = {
      onStatus: (code: string): void => {
        if (code !== "200") this.#fail(new Error(`watch responded with ${code}`));
        this.#opened += 1;
        this.#onNews();
      },
      onEvents: (events: number): void => {
        this.#arrived += events;
        if (this.#arrived >= this.count) this.#onNews();
      },
      onOver: (details: string): void => this.#fail(new Error(`watch ended: ${details}`)),
    };
    for (let n = 0; n < count; n += 1) connection.open(new Watch(connection, news), block, true);
    connection.flush();
  }

  #fail(error: Error): void {
    this.#failure ??= error;
    this.#onNews();
  }

  async #until(isSo: () => boolean): Promise<void> {
    const deadlineMs = performance.now() + arrivalMsMax;
    while (!isSo()) {
      if (this.#failure !== undefined) throw this.#failure;
      const leftMs = deadlineMs - performance.now();
      if (leftMs <= 0)
        throw new Error(`${this.#opened} watches were established and ${this.#arrived} events arrived in ${arrivalMsMax} ms`);
      await new Promise<void>((resolve) => {
        const timer = setTimeout(resolve, leftMs);
        this.#onNews = () => {
          clearTimeout(timer);
          resolve();
        };
      });
    }
  }
}

interface WatchNews {
  readonly onStatus: (code: string) => void;
  readonly onEvents: (events: number) => void;
  readonly onOver: (details: string) => void;
}

class WatchHead extends ResponseHead {
  constructor(private readonly onStatus: (code: string) => void) {
    super();
  }

  override add(name: string, value: string): void {
    if (name === ":status") this.onStatus(value);
  }
}

class Watch extends SendSide implements ClientSide {
  receiveWindow = 256 * 1_024;
  readonly wantsMore = true;
  readonly heldBytes = 0;
  readonly head: ResponseHead;

  constructor(
    connection: ClientConnection,
    private readonly news: WatchNews,
  ) {
    super(connection.takeID(), connection.sender.initialStreamWindow);
    this.head = new WatchHead(news.onStatus);
  }

  onPayload(bytes: Buffer, start: number, end: number): void {
    let events = 0;
    for (let at = bytes.indexOf(newline, start); at >= 0 && at < end; at = bytes.indexOf(newline, at + 1)) events += 1;
    if (events > 0) this.news.onEvents(events);
  }

  onOver({ details }: { readonly details: string }): void {
    this.news.onOver(details);
  }

  onRoom(): void {}

  onLastSent(): void {}
}
