// The queries and streams. service/reads.ts implements them.
import type { KubeObject, ServedResource } from "@lenj/client";
import type { Capabilities } from "@lenj/lab";
import type { DashboardMessage } from "../model/messages.js";
import type { KindRef, ObjectRef } from "../model/object-ref.js";
import { defineQuery, defineStream, type NoParams } from "./calls.js";

export interface ObjectSelection extends KindRef {
  readonly namespace?: string | undefined;
  /** A field selector. */
  readonly fields?: Readonly<Record<string, string>>;
}

export interface ObjectChanges {
  readonly changed: readonly KubeObject[];
  /** UIDs. */
  readonly gone: readonly string[];
}

/** The columns of `kubectl get`, without name and age. */
export interface ResourceTable {
  readonly columns: readonly string[];
  readonly rows: readonly { readonly object: KubeObject; readonly cells: readonly string[] }[];
}

export interface Explanation {
  readonly text: string;
  readonly since?: string;
  readonly notChecked?: string;
  readonly remedies?: readonly string[];
  readonly logLines: readonly string[];
  readonly causes: readonly Explanation[];
}

export interface ContainerRef {
  readonly namespace: string;
  readonly pod: string;
  readonly container: string;
}

export interface LogRequest extends ContainerRef {
  readonly previous: boolean;
  readonly timestamps: boolean;
}

export interface Problem {
  /** Counts from 1. */
  readonly line: number;
  readonly message: string;
}

export const logLinesMax = 2_000;

/** The lab's status, traffic and events, and summaries of all nodes and pods. */
export const watchLab = defineStream<NoParams, DashboardMessage>("watchLab");
export const watchCapabilities = defineStream<NoParams, Capabilities>("watchCapabilities");
export const watchKinds = defineStream<NoParams, readonly ServedResource[]>("watchKinds");
/** The first item has all objects. */
export const watchObjects = defineStream<ObjectSelection, ObjectChanges>("watchObjects");
export const watchTable = defineStream<Omit<ObjectSelection, "fields">, ResourceTable>("watchTable");
/** It ends when the log is complete. */
export const followLog = defineStream<LogRequest, string>("followLog");
/** What remains of a deleted object; null if it is gone. */
export const readDeletion = defineQuery<
  { readonly target: ObjectRef; readonly uid: string },
  { readonly finalizers: readonly string[] } | null
>("readDeletion");
export const readYAML = defineQuery<ObjectRef, string>("readYAML");
/** Syntax errors, and violations of the cluster's schemas, in the order of their lines. */
export const checkYAML = defineQuery<{ readonly text: string }, readonly Problem[]>("checkYAML");
export const explainObject = defineQuery<ObjectRef, Explanation>("explainObject");
