// Streams of text between commands.

/** Readers can take turns: leaving a loop keeps the pipe open, and a new reader ends one that still waits. */
export class Pipe implements AsyncIterable<string> {
  #buffered = "";
  #isEnded = false;
  #waiting: ((result: IteratorResult<string>) => void) | undefined;

  readonly write = (text: string): void => {
    if (this.#isEnded) return;
    this.#buffered += text;
    this.#deliver();
  };

  readonly end = (): void => {
    this.#isEnded = true;
    this.#deliver();
  };

  [Symbol.asyncIterator](): AsyncIterator<string> {
    return {
      next: () =>
        new Promise((resolve) => {
          this.#waiting?.({ done: true, value: undefined });
          this.#waiting = resolve;
          this.#deliver();
        }),
    };
  }

  #deliver(): void {
    if (this.#waiting === undefined || (this.#buffered === "" && !this.#isEnded)) return;
    this.#waiting(this.#buffered === "" ? { done: true, value: undefined } : { done: false, value: this.#buffered });
    this.#waiting = undefined;
    this.#buffered = "";
  }
}

/** An input from which one command can read a line and leave the rest to the next. */
export class LineReader implements AsyncIterable<string> {
  readonly #source: AsyncIterator<string>;
  #rest = "";

  constructor(source: AsyncIterable<string>) {
    this.#source = source[Symbol.asyncIterator]();
  }

  /** With its newline, if it has one. Empty at the end of the input. */
  async readLine(): Promise<string> {
    while (!this.#rest.includes("\n")) {
      const { done, value } = await this.#source.next();
      if (done) break;
      this.#rest += value;
    }
    return this.#take(this.#rest.indexOf("\n") + 1 || this.#rest.length);
  }

  async *lines(): AsyncIterable<string> {
    for (let line = await this.readLine(); line !== ""; line = await this.readLine()) yield line;
  }

  [Symbol.asyncIterator](): AsyncIterator<string> {
    return { next: async () => (this.#rest === "" ? await this.#source.next() : { done: false, value: this.#take(this.#rest.length) }) };
  }

  #take(length: number): string {
    const text = this.#rest.slice(0, length);
    this.#rest = this.#rest.slice(length);
    return text;
  }
}
