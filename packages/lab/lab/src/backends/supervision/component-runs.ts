// The last starts and exits of each component, as the supervisor saw them. Pure.
import type { ComponentRun } from "@lenj/kubelet/system-pods";

export interface Run extends Omit<ComponentRun, "restartCount"> {
  /** 0 for the component's first start under this supervisor. */
  readonly ordinal: number;
}

export interface RunPorts {
  readonly nowMs: () => number;
  readonly logOf: (component: string) => { readonly path: string; readonly size: number };
}

export class ComponentRuns {
  readonly #runs = new Map<string, readonly Run[]>();
  readonly #logSizes = new Map<string, number>();

  constructor(private readonly ports: RunPorts) {}

  /** The last two, newest first. */
  of(component: string): readonly Run[] {
    this.#observeLog(component);
    return this.#runs.get(component) ?? [];
  }

  isRunning(component: string): boolean {
    const run = this.#runs.get(component)?.[0];
    return run !== undefined && run.exit === undefined;
  }

  onStarted(component: string): void {
    if (this.isRunning(component)) return;
    const { path, size } = this.#observeLog(component);
    const last = this.#runs.get(component)?.slice(0, 1) ?? [];
    const [startedAtMs, ordinal] = [this.ports.nowMs(), (last[0]?.ordinal ?? -1) + 1];
    this.#runs.set(component, [
      { id: `${component}@${startedAtMs}.${ordinal}`, ordinal, startedAtMs, log: { path, start: last[0]?.log?.end ?? size } },
      ...last,
    ]);
  }

  onExited(component: string, code: number): void {
    const { path, size } = this.#observeLog(component);
    const [run, ...last] = this.#runs.get(component) ?? [];
    if (run === undefined || run.exit !== undefined) return;
    const log = { path, start: run.log?.start ?? 0, end: size };
    this.#runs.set(component, [{ ...run, log, exit: { atMs: this.ports.nowMs(), code } }, ...last]);
  }

  /** A log that has shrunk was rotated: what it has now is of the current run. */
  #observeLog(component: string): ReturnType<RunPorts["logOf"]> {
    const found = this.ports.logOf(component);
    const rotated = ({ log: _, ...run }: Run): Run => (run.exit === undefined ? { ...run, log: { path: found.path, start: 0 } } : run);
    if (found.size < (this.#logSizes.get(component) ?? 0)) this.#runs.set(component, (this.#runs.get(component) ?? []).map(rotated));
    this.#logSizes.set(component, found.size);
    return found;
  }
}
