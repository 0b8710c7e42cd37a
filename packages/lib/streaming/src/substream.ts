// One of several byte streams that share a connection, whichever protocol carries them.
//
// B1. What arrived can be read to its end, also after the peer reset the stream or the connection was lost.
// B2. Nothing is received before the constructor has run, and nothing is dropped for lack of a reader.
// B3. A full buffer holds the connection up (receive() is waited for): a slow reader bounds memory and loses nothing.
// B4. Writing to a stream that was cut succeeds and goes nowhere: what is still to be read does not suffer from it.
import { Duplex } from "node:stream";

/** Unread bytes of one stream at which its connection is held up. */
const unreadBytesMax = 1024 * 1024;

/** Emits "cut" once when the peer takes nothing more. */
export abstract class Substream extends Duplex {
  #isCut = false;
  #hasEnded = false;
  #room: Promise<void> | undefined;
  #onSpace: (() => void) | undefined;

  constructor() {
    super({ readableHighWaterMark: unreadBytesMax, allowHalfOpen: true });
    this.on("error", () => {
      // "close" follows and is what users look at.
    });
  }

  get isCut(): boolean {
    return this.#isCut;
  }

  /** Returns undefined if the buffer has space, otherwise a promise that resolves when it has. */
  receive(bytes: Buffer): Promise<void> | undefined {
    if (this.#hasEnded || this.destroyed || this.push(bytes)) return undefined;
    this.#room ??= new Promise((resolve) => {
      this.#onSpace = resolve;
    });
    return this.#room;
  }

  receiveEnd(): void {
    if (this.#hasEnded || this.destroyed) return;
    this.#hasEnded = true;
    this.push(null);
  }

  /** The peer will neither send nor receive more. */
  cut(): void {
    if (this.#isCut) return;
    this.#isCut = true;
    this.receiveEnd();
    this.#wake();
    this.emit("cut");
  }

  /** Reads and forgets what comes, so that the rest of the connection moves on. */
  discard(): void {
    this.unpipe();
    this.resume();
    this.#wake();
  }

  override _read(): void {
    this.#wake();
  }

  override _write(chunk: Buffer, _: BufferEncoding, callback: (error?: Error | null) => void): void {
    this.#unlessCut(() => this.send(chunk), callback);
  }

  override _final(callback: (error?: Error | null) => void): void {
    this.#unlessCut(() => this.sendEnd(), callback);
  }

  override _destroy(error: Error | null, callback: (error?: Error | null) => void): void {
    this.#wake();
    this.release(error !== null || !this.readableEnded || !this.writableFinished);
    callback(error);
  }

  /** Resolves when the connection has taken the bytes. */
  protected abstract send(bytes: Buffer): Promise<void>;
  protected abstract sendEnd(): Promise<void>;
  /** The stream is of no use any more; `isEarly`: before both sides had ended. */
  protected abstract release(isEarly: boolean): void;

  #unlessCut(task: () => Promise<void>, callback: () => void): void {
    if (this.#isCut) return callback();
    // A connection that failed cuts its streams: B4.
    task().then(
      () => callback(),
      () => callback(),
    );
  }

  #wake(): void {
    this.#onSpace?.();
    this.#onSpace = undefined;
    this.#room = undefined;
  }
}
