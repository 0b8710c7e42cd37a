// The steps of a transaction on lists, in the form of Jepsen's list-append workload.
import { getOrInsert } from "@lenj/base";

export type Element = string | number;
export type Step = readonly ["append", Element, Element] | readonly ["r", Element, readonly Element[] | null];

const isElement = (value: unknown): value is Element => typeof value === "string" || typeof value === "number";

function isStep(step: unknown): step is Step {
  if (!Array.isArray(step) || !isElement(step[1])) return false;
  const [f, , argument] = step as unknown[];
  return f === "append" ? isElement(argument) : f === "r" && (argument === null || (Array.isArray(argument) && argument.every(isElement)));
}

function requireSteps(value: unknown): readonly Step[] {
  if (Array.isArray(value) && value.every(isStep)) return value;
  throw new Error('the "value" of txn must be a list of ["append", KEY, ELEMENT] and ["r", KEY, LIST or null], with numbers or strings');
}

/** Reads the transactions of one history. Throws Error. */
export class StepReader {
  readonly #appended = new Map<string, Set<Element>>();

  checkCall(value: unknown): void {
    for (const [f, key, element] of requireSteps(value)) {
      if (f !== "append") continue;
      const elements = getOrInsert(this.#appended, String(key), () => new Set());
      if (elements.size === elements.add(element).size)
        throw new Error(`${JSON.stringify(element)} was already appended to key ${JSON.stringify(key)}. A retry needs new elements too.`);
    }
  }

  readResult(value: unknown, invoked: readonly Step[]): readonly Step[] {
    const steps = requireSteps(value);
    const isSame = ([f, key, argument]: Step, at: number): boolean =>
      f === invoked[at]?.[0] && String(key) === String(invoked[at][1]) && (f === "r" || argument === invoked[at][2]);
    if (steps.length !== invoked.length || !steps.every(isSame))
      throw new Error("a completed txn must repeat its steps, with the lists that it read");
    return steps;
  }
}
