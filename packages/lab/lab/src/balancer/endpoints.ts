// Which of several api-servers a new connection goes to, and whose connections are worth nothing any more. Pure.
//
// B1. Connections go to a server that is ready, and of those to the one that has the fewest. When none is, to one that may be: refusing
//     helps nobody.
// B2. A server that ends keeps its connections: it lets its requests finish and closes them itself.
// B3. One that says nothing, or is unfit, loses them, so that its clients come back and get another: but only while another is ready, and not
//     the first time. On a busy machine all are late.
// B4. One that is starting is not unfit: connections that came to it because no other was ready go on.

/**
 * What a server says of itself: "ending" while it shuts down in order, "unfit" when it is not ready for any other reason.
 * It is "silent" if it does not respond in time, and "down" if the connection fails.
 */
export type Readiness = "ready" | "ending" | "unfit" | "silent" | "down";

/** So often in a row a server is found unfit or silent before its connections end. */
const missesMax = 2;

const rank: Readonly<Record<Readiness, number>> = { ready: 0, unfit: 1, silent: 2, down: 2, ending: 3 };

interface Backend {
  readonly address: string;
  readiness: Readiness;
  misses: number;
  /** Since it was last down. */
  wasReady: boolean;
  connections: number;
}

export class Backends {
  readonly #all: readonly Backend[];

  /** Nothing is known of them yet. */
  constructor(addresses: readonly string[]) {
    this.#all = addresses.map((address) => ({ address, readiness: "unfit", misses: 0, wasReady: false, connections: 0 }));
  }

  /** In the order in which to try them. */
  get inOrder(): readonly string[] {
    const sorted = [...this.#all].sort((a, b) => rank[a.readiness] - rank[b.readiness] || a.connections - b.connections);
    return sorted.map(({ address }) => address);
  }

  /** Returns the servers whose connections are to be ended. */
  observe(address: string, readiness: Readiness): readonly string[] {
    const backend = this.#of(address);
    const isMiss = readiness === "silent" || readiness === "down" || (readiness === "unfit" && backend.wasReady);
    backend.misses = isMiss ? backend.misses + 1 : 0;
    backend.wasReady = readiness === "ready" || (backend.wasReady && readiness !== "down");
    backend.readiness = readiness;
    if (this.#all.every((each) => each.readiness !== "ready")) return [];
    return this.#all.filter((each) => each.connections > 0 && each.misses >= missesMax).map((each) => each.address);
  }

  onOpened(address: string): void {
    this.#of(address).connections += 1;
  }

  onClosed(address: string): void {
    this.#of(address).connections -= 1;
  }

  #of(address: string): Backend {
    return this.#all.find((each) => each.address === address) as Backend;
  }
}

/** What a `/readyz` of that code and text means. */
export const readinessOf = (code: number, text: string): Readiness =>
  code === 200 ? "ready" : text.includes("[-]shutdown failed") ? "ending" : "unfit";
