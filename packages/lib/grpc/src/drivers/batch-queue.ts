// Gathers items into the messages of a stream.
//
// Q1. The items of one turn of the event loop leave together, and so do those that arrive while the stream is busy.
// Q2. A batch takes no further item once it has `batchBytesMax`. Items leave in their order.

/** What an item costs beside its payload, so that empty ones count too. */
const itemBytes = 64;

export interface BatchQueueOptions<Item> {
  readonly batchBytesMax: number;
  /** While this is true nothing is sent. The owner calls `flush` when it has changed. */
  readonly isBusy: () => boolean;
  readonly send: (items: Item[]) => void;
}

export class BatchQueue<Item> {
  #batches: { readonly items: Item[]; sizeBytes: number }[] = [];
  #waitingBytes = 0;
  #isScheduled = false;

  constructor(private readonly options: BatchQueueOptions<Item>) {}

  get waitingBytes(): number {
    return this.#waitingBytes;
  }

  push(item: Item, payloadBytes: number): void {
    let batch = this.#batches.at(-1);
    if (batch === undefined || batch.sizeBytes >= this.options.batchBytesMax) {
      batch = { items: [], sizeBytes: 0 };
      this.#batches.push(batch);
    }
    batch.items.push(item);
    batch.sizeBytes += payloadBytes + itemBytes;
    this.#waitingBytes += payloadBytes + itemBytes;
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    process.nextTick(() => {
      this.#isScheduled = false;
      this.flush();
    });
  }

  flush(): void {
    while (this.#batches.length > 0 && !this.options.isBusy()) {
      const { items, sizeBytes } = this.#batches.shift() as { items: Item[]; sizeBytes: number };
      this.#waitingBytes -= sizeBytes;
      this.options.send(items);
    }
  }

  /** Removes and returns what was not sent. */
  clear(): Item[] {
    this.#waitingBytes = 0;
    return this.#batches.splice(0).flatMap(({ items }) => items);
  }
}
