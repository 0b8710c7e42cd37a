// Who changed an object, and who wants to see it again because others did since.
//
// RO1. When an object changed after somebody had seen it, they see it once more if they asked for that.
// RO2. The second round calls nobody for the first time, and there is no third.
// Source: k8s.io/apiserver pkg/admission/plugin/webhook/mutating/reinvocationcontext.go.
import { cloneJSON, semanticEqual } from "@lenj/apimachinery";
import type { KubeObject } from "../../auth/ports.js";
import type { MutatingAttributes } from "../ports.js";

export class Rounds {
  /** By the object of the write, which stays the same while its content changes. */
  readonly #rounds = new WeakMap<KubeObject, Round>();

  open(write: MutatingAttributes): Round {
    const round = (write.object && this.#rounds.get(write.object)) ?? new Round(write);
    if (write.object !== undefined) this.#rounds.set(write.object, round);
    round.begin(write);
    return round;
  }
}

export class Round {
  readonly #repeatable = new Set<string>();
  readonly #due = new Set<string>();
  #isSecond = false;
  #output: KubeObject | undefined;

  constructor(private readonly write: MutatingAttributes) {}

  begin({ isReinvocation, object }: MutatingAttributes): void {
    this.#isSecond = isReinvocation;
    if (isReinvocation && !semanticEqual(this.#output, object)) for (const id of this.#repeatable) this.#due.add(id);
  }

  /** Whether it is the turn of `id` in this round. */
  isDue(id: string): boolean {
    return !this.#isSecond || this.#due.has(id);
  }

  onSeen(id: string, { isChanged, isRepeatable }: { readonly isChanged: boolean; readonly isRepeatable: boolean }): void {
    this.#due.delete(id);
    if (isChanged) this.repeatAll();
    if (isRepeatable) this.#repeatable.add(id);
  }

  /** All that have seen the object and asked for it see it again. */
  repeatAll(): void {
    for (const id of this.#repeatable) this.#due.add(id);
    this.write.requestReinvocation();
  }

  end(): void {
    this.#output = cloneJSON(this.write.object);
  }
}
