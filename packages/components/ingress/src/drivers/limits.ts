// Enforces the timeouts and the body size limit of a route on one request.
import { type Readable, Transform } from "node:stream";
import type { Action } from "../core/actions.js";
import { type OwnResponse, tooLarge } from "../core/decide.js";

export class Limits {
  readonly #action: Action;
  readonly #onExceeded: (response: OwnResponse) => void;
  readonly #total: NodeJS.Timeout | undefined;
  #idle: NodeJS.Timeout | undefined;
  #isStopped = false;

  constructor(action: Action, onExceeded: (response: OwnResponse) => void) {
    this.#action = action;
    this.#onExceeded = onExceeded;
    this.#total = this.#timer(action.timeouts?.totalMs, "took longer than the route's timeout");
    this.#expectProgress(action.timeouts?.readMs);
  }

  /** The body to send in place of the request's own. */
  watchRequest(body: Readable): Readable {
    const { bodyBytesMax, timeouts: { sendMs, readMs } = {} } = this.#action;
    if (bodyBytesMax === undefined && sendMs === undefined && readMs === undefined) return body;
    this.#expectProgress(sendMs);
    let bytes = 0;
    const metered = new Transform({
      transform: (chunk: Buffer, _, done) => {
        this.#idle?.refresh();
        bytes += chunk.length;
        // Without `done` the body never ends, so the backend cannot take a part of it for the whole.
        if (bodyBytesMax !== undefined && bytes > bodyBytesMax) this.#onExceeded(tooLarge(this.#action));
        else done(null, chunk);
      },
    });
    return body.pipe(metered).once("end", () => this.#expectProgress(readMs));
  }

  /** Call after the stream is piped: this starts its flow. */
  watchResponse(stream: Readable): void {
    if (this.#action.timeouts?.readMs === undefined && this.#idle === undefined) return;
    this.#idle?.refresh();
    stream.on("data", () => this.#idle?.refresh());
  }

  /** The request became a tunnel: only the idle timeout still applies. */
  endTotal(): void {
    clearTimeout(this.#total);
  }

  stop(): void {
    this.#isStopped = true;
    this.endTotal();
    this.#expectProgress(undefined);
  }

  #expectProgress(ms: number | undefined): void {
    clearTimeout(this.#idle);
    this.#idle = this.#isStopped ? undefined : this.#timer(ms, "was silent for longer than the route's timeout");
  }

  #timer(ms: number | undefined, what: string): NodeJS.Timeout | undefined {
    return ms === undefined
      ? undefined
      : setTimeout(() => this.#onExceeded({ statusCode: 504, message: `the backend ${what} (${ms} ms)` }), ms);
  }
}
