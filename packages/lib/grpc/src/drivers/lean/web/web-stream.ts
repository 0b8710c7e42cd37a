// One request of the web and its answer, on a stream of HTTP/2.
//
// W1. `onClose` runs once, when nothing can be sent any more; the argument says whether the answer was complete.
// W2. Of a body that nobody reads, a client can send one window.

import type { HeaderList } from "../header-list.js";
import { encodeFields } from "../hpack/encoder.js";
import { streamQueueBytesHigh, streamWindowBytes } from "../limits.js";
import { SendSide } from "../sender.js";
import type { ServerStream, StreamHost } from "../server-stream.js";

const nothing = (): void => {};
const noBytes = Buffer.alloc(0);

export class WebStream extends SendSide implements ServerStream {
  receiveWindow = streamWindowBytes;
  isRemoteClosed = false;
  deadlineMs: number | undefined;
  /** More of the body has come, or its end. */
  onBody: () => void = nothing;
  onDrain: () => void = nothing;
  onClose: (isComplete: boolean) => void = nothing;
  #body: Buffer[] = [];
  /** Of a body whose end has not come, what lies here. */
  #heldBytes = 0;
  #receivedBytes = 0;
  #isReading = false;
  #isOver = false;

  constructor(
    id: number,
    readonly head: HeaderList,
    private readonly onRequest: (stream: WebStream) => Promise<void>,
    private readonly host: StreamHost,
  ) {
    super(id, host.sender.initialStreamWindow);
  }

  get heldBytes(): number {
    return this.#heldBytes;
  }

  get wantsMore(): boolean {
    return this.#isReading && !this.isRemoteClosed && !this.#isOver;
  }

  /** Nothing is sent any more: the answer is complete, or nobody is there to get it. */
  get isOver(): boolean {
    return this.#isOver;
  }

  get needsDrain(): boolean {
    return this.waitingBytes >= streamQueueBytesHigh;
  }

  start(): void {
    this.host.onHandlerStarted();
    this.onRequest(this).then(
      () => this.host.onHandlerEnded(),
      () => {
        this.host.onHandlerEnded();
        this.reset();
      },
    );
  }

  onPayload(bytes: Buffer, start: number, end: number, isLast: boolean): boolean {
    const { contentLength } = this.head;
    this.#receivedBytes += end - start;
    if (contentLength !== undefined && (this.#receivedBytes > contentLength || (isLast && this.#receivedBytes < contentLength)))
      return false;
    this.isRemoteClosed = isLast;
    if (this.#isOver) return true;
    if (start < end) {
      this.#body.push(bytes.subarray(start, end));
      if (!isLast) this.#hold(this.#heldBytes + end - start);
    }
    this.onBody();
    return true;
  }

  /** What has come of the body since the last time; `isRemoteClosed` says whether that was all. Gives the client room for more. */
  takeBody(): Buffer {
    const [first = noBytes] = this.#body;
    const bytes = this.#body.length > 1 ? Buffer.concat(this.#body) : first;
    this.#release();
    if (this.#isReading) this.host.room.topUp(this);
    return bytes;
  }

  /** Lets the rest of the body come, and leaves it here. */
  awaitBody(): void {
    this.#isReading = true;
    this.host.room.topUp(this);
  }

  /** Before the answer: it is on its way (status 100). */
  continue(): void {
    if (this.#isOver) return;
    this.host.sender.headers(this, continueBlock);
    this.host.onOutput();
  }

  /** Begins the answer. */
  respond(status: number, fields: readonly (readonly [name: string, value: string])[]): void {
    if (this.#isOver) return;
    this.host.sender.headers(this, encodeFields([[":status", String(status)], ...fields]));
    this.host.onOutput();
  }

  /** False: enough for now, go on at `onDrain`. */
  write(bytes: Buffer): boolean {
    if (this.#isOver) return true;
    this.host.sender.body(this, bytes, false);
    this.host.onOutput();
    return !this.needsDrain;
  }

  end(bytes: Buffer = noBytes): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#release();
    this.host.sender.body(this, bytes, true);
    this.host.onOutput();
  }

  /** Breaks the answer off. */
  reset(): void {
    if (this.#isOver) return;
    this.host.cutOff(this);
  }

  onRoom(): void {
    if (!this.#isOver) this.onDrain();
  }

  onLastSent(): void {
    this.host.onStreamSent(this);
    this.onClose(true);
  }

  onDeadline(): void {}

  cancel(): void {
    this.#isOver = true;
    this.#release();
    this.host.sender.drop(this);
    this.onBody();
    this.onClose(false);
  }

  #release(): void {
    this.#body = [];
    this.#hold(0);
  }

  #hold(bytes: number): void {
    const change = bytes - this.#heldBytes;
    if (change === 0) return;
    this.#heldBytes = bytes;
    this.host.room.onHeld(this, change);
  }
}

const continueBlock = encodeFields([[":status", "100"]]);
