// faults.json: the faults of a Compose lab that stay in effect if its server on the host is killed.
import { existsSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import type { Fault, FaultType } from "@lenj/faults";
import type { FaultHandler } from "../../backend.js";
import type { NetworkFaults } from "../network-rules.js";

interface StoredFaults extends NetworkFaults {
  /** The next server clears these, because no status would show them. */
  readonly toClear?: readonly Fault[];
}

export class FaultFile {
  readonly #file: string;

  constructor(state: string) {
    this.#file = `${state}/faults.json`;
  }

  read(): StoredFaults {
    return existsSync(this.#file) ? (JSON.parse(readFileSync(this.#file, "utf8")) as StoredFaults) : { cuts: [], links: [] };
  }

  update(change: Partial<StoredFaults>): void {
    writeFileSync(`${this.#file}.tmp`, JSON.stringify({ ...this.read(), ...change }));
    renameSync(`${this.#file}.tmp`, this.#file);
  }

  /** The same handler, with each fault listed in `toClear` from before its injection until it is cleared. */
  recording<T extends FaultType>(handler: FaultHandler<T>): FaultHandler<T> {
    const others = ({ type, target }: Fault<T>): Fault[] =>
      (this.read().toClear ?? []).filter((one) => one.type !== type || one.target !== target);
    return {
      ...handler,
      inject: (fault) => {
        this.update({ toClear: [...others(fault), fault as Fault] });
        return handler.inject(fault);
      },
      clear: (fault) => handler.clear(fault).then(() => this.update({ toClear: others(fault) })),
    };
  }
}
