// A connection inside the process: what one end writes the other reads.
import { Duplex } from "node:stream";

type Done = (error?: Error | null) => void;

class End extends Duplex {
  #partner: End | undefined;
  /** The partner's write that waits for room here. */
  #onRoom: Done | undefined;

  join(partner: End): void {
    this.#partner = partner;
  }

  override _read(): void {
    const onRoom = this.#onRoom;
    this.#onRoom = undefined;
    onRoom?.();
  }

  override _write(chunk: Buffer, _encoding: string, done: Done): void {
    const partner = this.#partner;
    // As with sockets, who hung up does not hear; that is no failure of the speaker's.
    if (partner === undefined || partner.destroyed || partner.readableEnded || chunk.length === 0) return void setImmediate(done);
    partner.#onRoom = done;
    partner.push(chunk);
  }

  override _final(done: Done): void {
    if (this.#partner?.destroyed === false) this.#partner.push(null);
    done();
  }

  override _destroy(error: Error | null, done: Done): void {
    this._read();
    // An end that goes early takes the connection along.
    if (!this.writableFinished) this.#partner?.destroy();
    done(error);
  }
}

export function connectedPair(): readonly [Duplex, Duplex] {
  const [first, second] = [new End(), new End()];
  first.join(second);
  second.join(first);
  return [first, second];
}
