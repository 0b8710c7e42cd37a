// faults.json: the faults of a Compose lab that stay in effect if its server on the host is killed.
import { readStateFile, writeDurably } from "@lenj/base/durable";
import { type Fault, type FaultType, settingOf } from "@lenj/faults";
import type { ObjectFaultHandler } from "../../backend.js";
import type { AppliedFaults } from "../network-rules.js";

interface StoredFaults extends AppliedFaults {
  /** The next server clears these, because no status would show them. */
  readonly toClear?: readonly Fault[];
}

export class FaultFile {
  readonly #file: string;

  constructor(state: string) {
    this.#file = `${state}/faults.json`;
  }

  read(): StoredFaults {
    return readStateFile<StoredFaults>(this.#file, "Delete it, and restart the lab to clear its faults.") ?? { cuts: [], links: [] };
  }

  update(change: Partial<StoredFaults>): void {
    writeDurably(this.#file, JSON.stringify({ ...this.read(), ...change }));
  }

  /** The same handler, with each fault listed in `toClear` from before its injection until it is cleared. */
  recording<T extends FaultType>(handler: ObjectFaultHandler<T>): ObjectFaultHandler<T> {
    const others = (fault: Fault<T>): Fault[] => (this.read().toClear ?? []).filter((one) => settingOf(one) !== settingOf(fault as Fault));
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
