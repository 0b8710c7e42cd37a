// What is selected in the architecture view, and which cards are highlighted.
import { signal } from "@preact/signals";
import type { LifeStep } from "../../model/lives.js";

export interface Choice {
  /** A process or a node. */
  readonly host?: string;
  readonly pod?: { readonly namespace: string; readonly name: string };
  /** A write that is replayed step by step. */
  readonly write?: readonly LifeStep[];
}

export class Selection {
  readonly choice = signal<Choice>({});
  readonly lit = signal<readonly string[]>([]);

  choose(choice: Choice): void {
    this.choice.value = choice;
  }
}
