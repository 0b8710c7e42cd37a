// Finds what changed in a session since the last report to the page.
import { currentUnit, readProgress } from "@lenj/course/progress";
import type { Player } from "../replay/player.js";
import type { Report } from "./messages.js";

export class Reporter {
  #last: Report | undefined;
  #learnState: string | undefined;
  #course: Pick<Report, "unit" | "passed"> = { unit: undefined, passed: [] };

  constructor(private readonly player: Player) {}

  /** The first call returns every field. */
  takeChanges(progress: number | undefined): Partial<Report> {
    const { session, position, recording, applied, isTraceEqual } = this.player;
    const learnState = session.learnHost.state.read();
    if (learnState !== this.#learnState) this.#course = { unit: currentUnit(learnState), passed: readProgress(learnState)?.passed ?? [] };
    this.#learnState = learnState;
    const files = session.files.entries();
    const last = this.#last;
    this.#last = {
      ...this.#course,
      position: { ...position, hash: session.lab.traceHash() },
      originMs: session.originMs,
      end: recording.end,
      actions: recording.actions,
      applied,
      isTraceEqual,
      progress,
      terminal1: session.terminals[1].state,
      terminal2: session.terminals[2].state,
      cwd: session.cwd,
      files: Object.fromEntries(files),
      changedFiles: files.filter(([path, text]) => !session.files.isExample(path, text)).map(([path]) => path),
      editRequest: session.editor.request,
      refusedCode: session.refusedCode,
    };
    return Object.fromEntries(
      Object.entries(this.#last).filter(([key, value]) => last === undefined || !isShallowEqual(value, last[key as keyof Report])),
    );
  }
}

function isShallowEqual(a: unknown, b: unknown): boolean {
  if (a === b || !(a instanceof Object && b instanceof Object)) return a === b;
  return Object.keys(a).length === Object.keys(b).length && Object.entries(a).every(([key, value]) => value === Reflect.get(b, key));
}
