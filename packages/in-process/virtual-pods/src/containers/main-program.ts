// Follows a container's first process through `exec`, so that a checkpoint can continue the program that it has become.
//
// M1. Only a program that keeps all its state in `memoryOf` can be continued.
import type { Command, Process } from "@lenj/shell/process";

export interface SavedProgram extends Pick<Process, "env" | "cwd"> {
  readonly argv: readonly string[];
  readonly memory: object;
}

type Identity = Pick<Process, "signal" | "stdout" | "onTerminate">;

export class MainProgram {
  #identity: Identity | undefined;
  #current: Omit<SavedProgram, "memory"> | undefined;
  #memory: object | undefined;
  #runningCount = 0;
  /** The commands that the first process has been. Each waits for the next. */
  #chainLength = 0;

  /** Whether `save` has everything that runs in the container. False just before its start and just after its exit. */
  get isSavedWhole(): boolean {
    return this.#memory !== undefined && this.#chainLength > 0 && this.#runningCount === this.#chainLength;
  }

  onStart(identity: Identity, saved: SavedProgram | undefined): void {
    this.#identity = identity;
    this.#memory = structuredClone(saved?.memory);
  }

  /** The same commands, which report their start and their end. */
  track(commands: Readonly<Record<string, Command>>): Record<string, Command> {
    const tracked =
      (name: string, command: Command): Command =>
      (caller) => {
        const isFirst = this.#isFirst(caller);
        const count = (by: number): void => {
          this.#runningCount += by;
          if (isFirst) this.#chainLength += by;
        };
        if (isFirst) this.#current = { argv: [name, ...caller.args], env: caller.env, cwd: caller.cwd };
        count(1);
        const result = command(caller);
        const onEnd = (): void => count(-1);
        Promise.resolve(result).then(onEnd, onEnd);
        return result;
      };
    return Object.fromEntries(Object.entries(commands).map(([name, command]) => [name, tracked(name, command)]));
  }

  memoryOf<Memory extends object>(caller: Process, initial: Memory): Memory {
    if (!this.#isFirst(caller)) return initial;
    this.#memory ??= {};
    return Object.assign(this.#memory, { ...initial, ...this.#memory });
  }

  save(): SavedProgram | undefined {
    return this.#current && this.#memory && structuredClone({ ...this.#current, memory: this.#memory });
  }

  /** A child gets no handler for SIGTERM, a background job has its own signal, and a redirection replaces the output. */
  #isFirst({ signal, stdout, onTerminate }: Process): boolean {
    return signal === this.#identity?.signal && stdout === this.#identity.stdout && onTerminate === this.#identity.onTerminate;
  }
}
