// A host with one process, which is started again whenever it ended.
//
// H1. At most one incarnation lives; what an earlier one left under way never comes to an end.
import { SimulatedProcess, SkewedClock } from "@lenj/virtual-world";
import type { Environment } from "./environment.js";

/** As an init system does it. */
const restartMs = 1_000;

interface Closable {
  close?(): Promise<void>;
}

export abstract class Host {
  #process: SimulatedProcess;
  #incarnation = 0;
  /** What incarnations left behind, dead ones too. */
  readonly #programs: Closable[] = [];

  constructor(
    readonly env: Environment,
    readonly name: string,
  ) {
    this.#process = new SimulatedProcess(env.loop);
    this.#process.terminate();
  }

  /** The one that lives, or the last that did. */
  get process(): SimulatedProcess {
    return this.#process;
  }

  get isUp(): boolean {
    return this.#process.isAlive;
  }

  /** Different for each incarnation. */
  get identity(): string {
    return `${this.name}_${this.#incarnation}`;
  }

  start(): void {
    if (this.isUp) return;
    this.#incarnation += 1;
    this.#process = new SimulatedProcess(this.env.loop);
    const process = this.#process;
    process.run(() => this.boot(new SkewedClock(process, 1, 0)));
  }

  crash(downMs: number): void {
    if (!this.isUp) return;
    this.#process.terminate();
    this.onCrashed();
    this.env.loop.after(downMs, () => this.start());
  }

  /** For the end of a run: frees what its timers and signals hold. Time does not go on. */
  release(): void {
    for (const program of this.#programs.splice(0))
      program.close?.().catch(() => {
        // Nobody is left to hear of it.
      });
  }

  protected keep(program: Closable): void {
    this.#programs.push(program);
  }

  /** For a process that ends because it cannot go on. */
  protected exit(process: SimulatedProcess, error: Error): void {
    if (process !== this.#process || !process.isAlive) return;
    this.env.chronicle.note(this.name, `ends: ${error.message}`);
    this.crash(restartMs);
  }

  protected abstract boot(clock: SkewedClock): void;
  protected onCrashed(): void {}
}
