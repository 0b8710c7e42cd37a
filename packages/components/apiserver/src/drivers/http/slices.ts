// Long answers in slices: whoever makes them stops when a write is full, and others get their turn when one has lasted long enough.
import { allocUnpooled, type Bytes } from "@lenj/base/bytes";

/** Bytes of one write. */
export const sliceBytes = 256 * 1024;
/** What lies together in memory is sent from there when it is as long as this; shorter pieces are copied. */
const runBytesMin = 32 * 1024;
/** An answer leaves the event loop to others after this. */
const turnMsMax = 2;
/** Short pieces between two looks at the clock. */
const piecesALook = 8;

/**
 * Empty pieces are work that has nothing to show yet. The caller changes no piece from here on.
 *
 * @param unsentBytesMax Whoever takes the slices asks for the next one only while no more than this of those before has yet to leave the process;
 * what lies behind that is written again, so that a long answer needs little memory. Left out, slices stay as they are.
 */
export async function* slicesOf(pieces: Iterable<Uint8Array>, unsentBytesMax = Number.POSITIVE_INFINITY): AsyncGenerator<Uint8Array> {
  const memory = new SliceMemory(unsentBytesMax);
  let slice = memory.next(0);
  let filled = 0;
  let takenBytes = 0;
  // Pieces that lie behind one another: encodings of neighbours in a list mostly do.
  let run: ArrayBufferLike | undefined;
  let runStart = 0;
  let runEnd = 0;
  const takeRun = (): Uint8Array[] => {
    if (run === undefined) return [];
    const bytes = new Uint8Array(run, runStart, runEnd - runStart);
    run = undefined;
    const isSentFromThere = bytes.length >= runBytesMin;
    const ready: Uint8Array[] = [];
    if (filled > 0 && (isSentFromThere || bytes.length > slice.length - filled)) {
      ready.push(slice.subarray(0, filled));
      // What is on its way is not written again.
      slice = slice.subarray(filled);
      filled = 0;
    }
    if (isSentFromThere) return [...ready, bytes];
    if (bytes.length > slice.length) slice = memory.next(takenBytes, ready[0]?.length);
    slice.set(bytes, filled);
    filled += bytes.length;
    return ready;
  };
  // What is answered was just looked up, which may have taken a turn's time.
  let turnStartMs = Number.NEGATIVE_INFINITY;
  let count = 0;
  for (const piece of pieces) {
    if (piece.length > 0) {
      if (piece.buffer !== run || piece.byteOffset !== runEnd) {
        for (const ready of takeRun()) {
          yield ready;
          takenBytes += ready.length;
        }
        run = piece.buffer;
        runStart = piece.byteOffset;
      }
      runEnd = piece.byteOffset + piece.length;
    }
    if ((count++ % piecesALook !== 0 && piece.length < runBytesMin) || performance.now() - turnStartMs < turnMsMax) continue;
    await new Promise<void>((resolve) => setImmediate(resolve));
    turnStartMs = performance.now();
  }
  yield* takeRun();
  if (filled > 0) yield slice.subarray(0, filled);
}

/** Where the slices of one answer are put together. */
class SliceMemory {
  readonly #used: { readonly memory: Bytes; readonly endsAtByte: number }[] = [];
  #current: Bytes | undefined;

  constructor(private readonly unsentBytesMax: number) {}

  /** @param takenBytes of the answer, which the taker has had; `lastBytes` more, in the present slice, are about to follow. */
  next(takenBytes: number, lastBytes = 0): Bytes {
    if (this.#current !== undefined && this.unsentBytesMax < Number.POSITIVE_INFINITY)
      this.#used.push({ memory: this.#current, endsAtByte: takenBytes + lastBytes });
    const [oldest] = this.#used;
    const isFree = oldest !== undefined && takenBytes - oldest.endsAtByte >= this.unsentBytesMax;
    this.#current = isFree ? (this.#used.shift() as typeof oldest).memory : allocUnpooled(sliceBytes);
    return this.#current;
  }
}
