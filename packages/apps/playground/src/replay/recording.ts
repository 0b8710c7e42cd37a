// A session as data: its seed, and each input with the step at which it arrived.
import { isRequest, type Request } from "@lenj/dashboard/protocol/calls";
import type { Texts } from "../session/home.js";

export const terminalIds = [1, 2] as const;
export type TerminalId = (typeof terminalIds)[number];

export type TerminalInput =
  /** "line": typed and ended with Enter. "keys": typed in raw mode. "script": run by a button, once the terminal is free. */
  { readonly type: "line" | "keys" | "script"; readonly text: string } | { readonly type: "interrupt" } | { readonly type: "eof" };

export type Input =
  /** Default: terminal 1. */
  | (TerminalInput & { readonly terminal?: TerminalId })
  | { readonly type: "save"; readonly path: string; readonly text: string }
  | { readonly type: "dashboard"; readonly request: Request };

/** The session is replaced by one that continues from its checkpoint. A reload adds this, so that a replay has the same trace. */
export interface Restart {
  readonly type: "restart";
}

export interface Position {
  readonly steps: number;
  /** Of the lab's monotonic clock. */
  readonly timeMs: number;
}

export interface Target {
  readonly timeMs: number;
  /** Default: after all events at that time. */
  readonly steps?: number;
  /** How many actions have run. Default: all up to that step. */
  readonly applied?: number;
}

export interface Action extends Position {
  readonly input: Input | Restart;
}

export interface TracePoint extends Position {
  readonly hash: string;
}

export interface Recording {
  readonly seed: number;
  /** The user's files at the start, by their absolute path. */
  readonly files?: Texts | undefined;
  readonly actions: readonly Action[];
  /** The latest position that the session reached. Absent before it has started. */
  readonly end?: TracePoint | undefined;
}

export const seedMax = 2 ** 32 - 1;

const fieldsOf = (value: unknown): Record<string, unknown> => (typeof value === "object" ? { ...value } : {});
const isCount = (value: unknown): value is number => Number.isSafeInteger(value) && (value as number) >= 0;

/** Validates data from a link or from the browser's storage. */
export function readRecording(value: unknown): Recording {
  const { seed, files, actions, end } = fieldsOf(value);
  if (!isCount(seed) || seed > seedMax) throw new Error("its seed is invalid");
  if (!Array.isArray(actions)) throw new Error("it has no list of actions");
  if (Object.values(fieldsOf(files)).some((text) => typeof text !== "string")) throw new Error("one of its files is invalid");
  const start = { seed, actions, ...(files !== undefined && { files: fieldsOf(files) as Texts }) };
  if (end === undefined && actions.length === 0) return start;
  let lastMs = 0;
  for (const [index, action] of actions.entries()) {
    if (!isInput(fieldsOf(action)["input"]) || !isPositionFrom(lastMs, action)) throw new Error(`action ${index + 1} is invalid`);
    lastMs = action.timeMs;
  }
  if (typeof fieldsOf(end)["hash"] !== "string" || !isPositionFrom(lastMs, end)) throw new Error("its end is invalid");
  return { ...start, end: end as TracePoint };
}

export function readTarget(value: unknown): Target {
  const { timeMs, steps = 0, applied = 0 } = fieldsOf(value);
  if (!isPositionFrom(0, { timeMs, steps }) || !isCount(applied)) throw new Error("its position is invalid");
  return value as Target;
}

function isPositionFrom(earliestMs: number, value: unknown): value is Position {
  const { steps, timeMs } = fieldsOf(value);
  return isCount(steps) && Number.isFinite(timeMs) && (timeMs as number) >= earliestMs;
}

function isInput(value: unknown): boolean {
  const { type, text, path, request, terminal = 1 } = fieldsOf(value);
  if (type === "restart") return true;
  if (type === "dashboard") return isRequest(request) && request.channel === "command";
  if (type === "save") return typeof path === "string" && typeof text === "string";
  if (!terminalIds.includes(terminal as TerminalId)) return false;
  if (type === "line" || type === "keys" || type === "script") return typeof text === "string";
  return type === "interrupt" || type === "eof";
}

/** Without the restarts at their end, which only looking at a session has added. */
export const userActions = (actions: readonly Action[]): readonly Action[] =>
  actions.slice(0, actions.findLastIndex(({ input }) => input.type !== "restart") + 1);

export const isInSecondTerminal = (input: Action["input"]): boolean => "terminal" in input && input.terminal === 2;

/** One line for the timeline. Undefined for single keys and the like. */
export function describeInput(input: Action["input"]): string | undefined {
  if (input.type === "restart") return "Continue from a checkpoint";
  if (input.type === "line" || input.type === "script") return input.text.trim().split("\n")[0] || undefined;
  if (input.type === "save") return `Save ${input.path}`;
  if (input.type === "dashboard" && input.request.type === "call")
    return `Dashboard: ${input.request.name} ${JSON.stringify(input.request.params ?? {}).slice(0, 100)}`;
  return input.type === "interrupt" ? "Ctrl-C" : undefined;
}
