import { SeededRandom } from "@lenj/base";
import type { Fields, Mode, Operation, Scenario } from "../scenario.js";

export interface Family {
  readonly mode: Mode;
  /** Its share of the scenarios of its mode. */
  readonly weight: number;
  generate(dice: Dice): Omit<Scenario, "name">;
}

export type Move = () => Operation | readonly Operation[];

export class Dice extends SeededRandom {
  pick<const T>(...choices: readonly T[]): T {
    return choices[this.below(choices.length)] as T;
  }

  chance(probability: number): boolean {
    return this.next() < probability;
  }

  /** Keeps each field with the given probability. */
  some(fields: Fields, probability = 0.3): Fields {
    return Object.fromEntries(Object.entries(fields).filter(() => this.chance(probability)));
  }

  moves(count: number, ...moves: readonly Move[]): Operation[] {
    return Array.from({ length: count }, () => this.pick(...moves)()).flat();
  }
}
