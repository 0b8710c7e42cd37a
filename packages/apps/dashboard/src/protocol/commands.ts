// Everything that changes the cluster. service/commands.ts implements it.
import type { Action } from "../model/actions.js";
import type { WriteTrace } from "../model/messages.js";
import type { ObjectRef } from "../model/object-ref.js";
import type { Rollout } from "../model/rollout.js";
import { defineCommand, type NoParams } from "./calls.js";
import type { ContainerRef } from "./reads.js";

export interface Outcome {
  readonly text: string;
  /** A pod of the default namespace to follow. */
  readonly pod?: string;
}

export interface Edit {
  /** The YAML on which the edit began. */
  readonly original: string;
  readonly edited: string;
  /** Fields in which the edit wins over another client's change. */
  readonly overwrite?: readonly string[];
}

export interface Creation {
  readonly created: readonly ObjectRef[];
  /** The YAML without the objects that were created. */
  readonly remaining: string;
  /** With their lines in `remaining`. */
  readonly errors: readonly string[];
}

export type TerminalInput = string | { readonly columns: number; readonly rows: number };

/** Injects or clears a fault, or runs a demonstration. */
export const runAction = defineCommand<Pick<Action, "path" | "parameters">, Outcome>("runAction");
export const followWrite = defineCommand<NoParams, WriteTrace>("followWrite");
/** Nothing is written if there are conflicts: fields that another client has changed in a different way. */
export const applyEdit = defineCommand<Edit, { readonly conflicts: readonly string[] }>("applyEdit");
/** Like `kubectl create -f`, it continues after an object that fails. */
export const createObjects = defineCommand<{ readonly yaml: string; readonly namespace: string }, Creation>("createObjects");
export const scaleObject = defineCommand<{ readonly target: ObjectRef; readonly replicas: number }, void>("scaleObject");
/** The result is a report. */
export const rollOut = defineCommand<Rollout, string>("rollOut");
export const deleteObject = defineCommand<{ readonly target: ObjectRef; readonly uid: string }, void>("deleteObject");
/** Runs a command on a terminal. The result is its exit code. */
export const execInPod = defineCommand<ContainerRef & { readonly command: readonly string[] }, number, string, TerminalInput>("execInPod");
