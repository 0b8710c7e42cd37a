// What a client sends on a stream whose first message says what it is about.
import type { Writable } from "node:stream";
import { newBadRequest } from "@lenj/apimachinery";
import type { RpcDuplexStream } from "@lenj/grpc";
import { failureOf } from "./service-errors.js";

export const missingStart = (): Error => failureOf(newBadRequest("the first message must have `start`").status);

export class Inputs<Req> {
  readonly #waiting: Req[] = [];
  #hasFirst = false;
  #isEnded = false;
  #take: ((message: Req) => void) | undefined;
  #end = (): void => {};

  /** `onFirst` gets the first message; the others wait until carryTo(). */
  constructor(
    private readonly stream: RpcDuplexStream<Req, never>,
    onFirst: (message: Req, inputs: Inputs<Req>) => void,
  ) {
    stream.onMessage = (message) => {
      if (this.#hasFirst) {
        if (this.#take === undefined) this.#waiting.push(message);
        else this.#take(message);
        return;
      }
      this.#hasFirst = true;
      stream.pause();
      onFirst(message, this);
    };
    stream.onHalfClose = () => {
      this.#isEnded = true;
      if (this.#hasFirst) this.#end();
      else stream.fail(missingStart());
    };
  }

  /** Passes on what comes after the first message, as fast as `to` takes it, and ends `to` when the client ends. */
  carryTo(to: Writable, bytesOf: (message: Req) => Uint8Array | undefined): void {
    const { stream } = this;
    let isFull = false;
    this.#take = (message) => {
      const bytes = bytesOf(message);
      // What was under way when the stream was paused still comes.
      if (bytes === undefined || bytes.length === 0 || to.write(bytes) || isFull) return;
      isFull = true;
      stream.pause();
      to.once("drain", () => {
        isFull = false;
        stream.resume();
      });
    };
    this.#end = () => void to.end();
    stream.resume();
    for (const message of this.#waiting.splice(0)) this.#take(message);
    if (this.#isEnded) this.#end();
  }
}
