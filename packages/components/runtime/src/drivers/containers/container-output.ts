// A running container's output: taken from its shim piece by piece, written to its log file, copied to who is attached.
//
// Owns:  the runtime's ends of the shim's pipes, the log file, the journal of what is being written.
// O1. The shim keeps a piece until it is in the log (output-feeder.ts), and the journal knows how far it is: whenever the runtime is
//     killed, the next one finishes the piece, and each line is in the log once.
// O2. The log file is only appended to; after reopenLog() it is a new file of the same name.
// O3. `drained` resolves when all output was taken, which is when nothing holds the container's ends any more.
import { randomBytes } from "node:crypto";
import { closeSync, constants, existsSync, openSync, writeSync } from "node:fs";
import { Socket } from "node:net";
import type { Logger } from "@lenj/base";
import { formatTimestamp, LogFormatter, type LogStream } from "../../core/log-format.js";
import { ackBytes, encodeMark, encodeTaken, FrameReader, type OutputFrame } from "../../core/output-frames.js";
import { LogFile } from "./log-file.js";
import { type JournalEntry, OutputJournal } from "./output-journal.js";

export type OutputListener = (stream: LogStream, chunk: Buffer) => void;

export interface ContainerOutputOptions {
  /** Empty: no log is written. */
  readonly logPath: string;
  readonly journalPath: string;
  readonly outputPipe: string;
  readonly answersPipe: string;
  /** The container's own ends, which shims of version 0.1 left to the runtime to read. */
  readonly plainPipes: readonly (readonly [LogStream, string])[];
  readonly logger: Logger;
  readonly now: () => bigint;
}

export class ContainerOutput {
  readonly drained: Promise<void>;
  readonly #options: ContainerOutputOptions;
  readonly #listeners = new Set<OutputListener>();
  readonly #sockets: Socket[] = [];
  readonly #formatters = { stdout: new LogFormatter("stdout"), stderr: new LogFormatter("stderr") };
  readonly #log: LogFile | undefined;
  #lastSequence = 0n;
  #takenBytes = 0;
  #isClosed = false;

  /** Opens the pipes, which the shim must have made. */
  constructor(options: ContainerOutputOptions) {
    this.#options = options;
    this.#log = options.logPath === "" ? undefined : new LogFile(options.logPath);
    const isPlain = !existsSync(options.outputPipe) && options.plainPipes.some(([, pipe]) => existsSync(pipe));
    const read = isPlain ? Promise.all(options.plainPipes.map(([stream, pipe]) => this.#readPlain(stream, pipe))) : this.#readFrames();
    this.drained = read.then(() => {
      // Only what a shim that was killed did not bring to its end.
      if (!this.#isClosed)
        for (const stream of ["stdout", "stderr"] as const) this.#append(this.#formatters[stream].flush(this.#timestamp()));
      this.#log?.close();
    });
  }

  /** Grows with everything taken. */
  get takenBytes(): number {
    return this.#takenBytes;
  }

  /** Calls `listener` with output from now on; the returned function ends that. */
  listen(listener: OutputListener): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Reopens the log file after it was rotated. Throws the file system's error. */
  reopenLog(): void {
    this.#log?.reopen();
  }

  /** Stops reading at once; what is not in the log yet stays with the shim for the next reader. */
  close(): void {
    this.#isClosed = true;
    for (const socket of this.#sockets) socket.destroy();
  }

  async #readFrames(): Promise<void> {
    const { outputPipe, answersPipe, journalPath, logger } = this.#options;
    let answers: number;
    const mark = encodeMark(randomBytes(ackBytes));
    try {
      answers = openSync(answersPipe, constants.O_WRONLY | constants.O_NONBLOCK);
    } catch (error) {
      // Nothing reads acknowledgements any more: the shim has exited, and its buffered output is lost.
      logger.debug("The container's output has ended", { error });
      return;
    }
    const journal = new OutputJournal(journalPath);
    const last = journal.read();
    if (last !== undefined) {
      this.#lastSequence = last.sequence;
      for (const stream of ["stdout", "stderr"] as const) this.#formatters[stream] = new LogFormatter(stream, last.heldAfter[stream]);
    }
    const response = (message: Buffer): void => {
      try {
        writeSync(answers, message);
      } catch (error) {
        // The shim was killed; the end of its pipe follows.
        logger.debug("The shim no longer reads acknowledgements of the container's output", { error });
      }
    };
    const reader = new FrameReader(mark);
    const taken = encodeTaken();
    const ended = this.#read(outputPipe, (chunk) => {
      for (const frame of reader.push(chunk)) {
        this.#onFrame(frame, journal, last);
        response(taken);
      }
    });
    response(mark);
    await ended;
    closeSync(answers);
    journal.close();
  }

  // O1: there is no await between the journal, the log and the acknowledgement.
  #onFrame({ sequence, stream, bytes }: OutputFrame, journal: OutputJournal, last: JournalEntry | undefined): void {
    if (sequence === this.#lastSequence && last !== undefined) return this.#finish(bytes, last);
    this.#lastSequence = sequence;
    const formatter = this.#formatters[stream];
    const timestamp = this.#timestamp();
    const heldBefore = formatter.held;
    const lines = bytes.length === 0 ? formatter.flush(timestamp) : formatter.push(bytes, timestamp);
    const { stdout, stderr } = this.#formatters;
    if (this.#log !== undefined) {
      try {
        const heldAfter = { stdout: stdout.held, stderr: stderr.held };
        journal.write({ sequence, stream, timestamp, start: this.#log.position, heldBefore, heldAfter });
      } catch (error) {
        this.#options.logger.warn("Writing the journal of a container's output failed", { error });
      }
    }
    this.#append(lines);
    this.#tell(stream, bytes);
  }

  /** The piece that an earlier runtime had begun, in the very bytes that it had chosen. */
  #finish(bytes: Buffer, { stream, timestamp, heldBefore, start }: JournalEntry): void {
    const formatter = new LogFormatter(stream, heldBefore);
    const lines = bytes.length === 0 ? formatter.flush(timestamp) : formatter.push(bytes, timestamp);
    try {
      this.#log?.completeAppend(lines, start);
    } catch (error) {
      this.#onLogError(error);
    }
  }

  #readPlain(stream: LogStream, pipe: string): Promise<void> {
    return this.#read(pipe, (chunk) => {
      this.#append(this.#formatters[stream].push(chunk, this.#timestamp()));
      this.#tell(stream, chunk);
    });
  }

  /** Resolves when nothing holds the pipe's other end any more, or after close(). */
  #read(pipe: string, onData: (chunk: Buffer) => void): Promise<void> {
    const descriptor = openSync(pipe, constants.O_RDONLY | constants.O_NONBLOCK);
    const socket = new Socket({ fd: descriptor, readable: true, writable: false });
    this.#sockets.push(socket);
    socket.on("data", onData);
    // A read error ends the stream like its end does; "close" follows either.
    socket.on("error", (error) => this.#options.logger.warn("Reading container output failed", { pipe, error }));
    return new Promise((resolve) => socket.once("close", () => resolve()));
  }

  #tell(stream: LogStream, chunk: Buffer): void {
    this.#takenBytes += chunk.length;
    if (chunk.length > 0) for (const listener of this.#listeners) listener(stream, chunk);
  }

  #append(lines: Buffer): void {
    if (this.#log === undefined || lines.length === 0) return;
    try {
      this.#log.append(lines);
    } catch (error) {
      this.#onLogError(error);
    }
  }

  #onLogError(error: unknown): void {
    // A full disk must not stop the container: its output is dropped until there is space again.
    this.#options.logger.warn("Writing container log failed", { logPath: this.#options.logPath, error });
  }

  #timestamp(): string {
    return formatTimestamp(this.#options.now());
  }
}
