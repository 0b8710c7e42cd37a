// Steps that the fault programs share.
import { POLLIN } from "../kernel-constants.js";
import { offsetPointer, type Pointer, type Program, type Variable } from "../program.js";

export const variableAt = (pointer: Pointer, offset: number): Variable => ({ kind: "variable", cell: offsetPointer(pointer, offset) });

/** An array of struct pollfd that waits for input. */
export function emitPollSet(program: Program, descriptors: readonly Variable[]): Pointer {
  const set = program.words(descriptors.map(() => POLLIN * 2 ** 32));
  for (const [index, descriptor] of descriptors.entries()) program.addVariable(variableAt(set, 8 * index), descriptor);
  return set;
}

/** Emits steps that run only if poll reported something for the set's entry. */
export function emitIfReady(program: Program, set: Pointer, index: number, emit: () => void): void {
  const idle = program.label();
  program.jumpIfEqual32(offsetPointer(set, 8 * index + 4), POLLIN, idle);
  emit();
  program.place(idle);
}
