// The messages between the page and the worker. A worker runs one session; to rewind, the page starts another worker.
import type { Unit } from "@lenj/course/unit";
import { defineQuery, type Reply, type Request } from "@lenj/dashboard/protocol/calls";
import type { Checkpoint } from "../replay/player.js";
import type { Action, Input, Position, Recording, Target, TerminalId, TracePoint } from "../replay/recording.js";
import type { Texts } from "../session/home.js";
import type { EditRequest } from "../terminal/editor.js";
import type { TerminalState } from "../terminal/terminal.js";

export interface Start {
  readonly recording: Recording;
  /** Whether containers may run the user's JavaScript. */
  readonly allowsCode: boolean;
  readonly target?: Target | undefined;
}

export type PageMessage =
  | ({ readonly type: "start"; readonly checkpoint: Checkpoint | undefined } & Start)
  | { readonly type: "input"; readonly input: Input }
  | { readonly type: "request"; readonly request: Request }
  /** Virtual seconds per second; 0 pauses. */
  | { readonly type: "speed"; readonly speed: number }
  | { readonly type: "step" }
  /** Runs forward as fast as possible. Without a target, it stops doing so. */
  | { readonly type: "seek"; readonly target?: Target };

/** The worker sends the fields that changed. */
export interface Report {
  readonly position: TracePoint;
  /** The time at which the nodes were Ready. */
  readonly originMs: number;
  readonly end: TracePoint;
  readonly actions: readonly Action[];
  readonly applied: number;
  readonly isTraceEqual: boolean | undefined;
  /** From 0 to 1, during a seek. */
  readonly progress: number | undefined;
  readonly terminal1: TerminalState;
  readonly terminal2: TerminalState;
  readonly cwd: string;
  readonly files: Texts;
  /** The paths of the files that are not unchanged examples. */
  readonly changedFiles: readonly string[];
  readonly editRequest: EditRequest | undefined;
  /** JavaScript that was not allowed to run. */
  readonly refusedCode: string | undefined;
  readonly unit: Unit | undefined;
  /** The numbers of the unit's tasks whose checks passed. */
  readonly passed: readonly number[];
}

export type WorkerMessage =
  | { readonly type: "report"; readonly changes: Partial<Report>; readonly outputs: Readonly<Record<TerminalId, string>> }
  | { readonly type: "reply"; readonly reply: Reply }
  | ({ readonly type: "step"; readonly event: string } & Position)
  /** The input after the first `handledCount` starts a lesson. The page must run `script` and all later inputs in a new cluster. */
  | { readonly type: "lesson"; readonly script: string; readonly handledCount: number }
  /** The latest state of the session. It follows a report that has all its actions. */
  | { readonly type: "checkpoint"; readonly checkpoint: Checkpoint }
  /** A replayed restart has replaced the session, so its terminals and its dashboard service begin anew. */
  | { readonly type: "restarted"; readonly checkpoint: Checkpoint }
  | { readonly type: "failure"; readonly message: string };

export const completionQuery = defineQuery<{ readonly line: string; readonly terminal: TerminalId }, readonly string[]>(
  "playground.complete",
);
