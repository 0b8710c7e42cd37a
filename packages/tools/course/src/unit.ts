// A unit of the course is a lesson or an incident. docs/course/teaching.md describes the file format.

/** The files of docs/course by their relative path: "03-pods.md", "incidents/connection-refused.md", "diagrams/pods.svg". */
export type CourseFiles = Readonly<Record<string, string>>;

export interface UnitFile {
  readonly path: string;
  readonly text: string;
}

export const unitNameOf = (path: string): string => path.replace(/^.*[\\/]/, "").replace(/^\d+-|\.md$/g, "");

interface Located {
  readonly line: number;
  /** Its section needs real containers. */
  readonly isLabOnly: boolean;
}

export interface Prose extends Located {
  readonly type: "prose";
  readonly markdown: string;
}

export interface FileBlock extends Located {
  readonly type: "file";
  readonly name: string;
  readonly text: string;
}

export interface Script extends Located {
  readonly type: "script";
  readonly text: string;
  /** Lines that the output has, in order. "…" matches any text. */
  readonly output?: string;
  /** "retry": repeated until it has the expected result. "fails": its exit code is not 0. "host": needs more than `lenj learn test` allows. */
  readonly flags: readonly string[];
}

/** Collapsed text, such as the answer to a review question. */
export interface Details extends Located {
  readonly type: "details";
  readonly summary: string;
  readonly blocks: readonly Block[];
}

/** An exercise, or the repair of an incident. It follows the blocks that describe it. */
export interface Task extends Located {
  readonly type: "task";
  /** From 1. */
  readonly number: number;
  readonly title: string;
  readonly checks: readonly Check[];
  readonly hints: readonly (readonly Block[])[];
  readonly solution: readonly Block[];
  readonly explanation: readonly Block[];
  readonly alternatives: readonly Details[];
  readonly wrongRepairs: readonly Details[];
}

export type Block = Prose | FileBlock | Script | Details | Task;

/** `*` is any verb, group, resource or name. */
export interface Permission {
  readonly verbs: readonly string[];
  readonly group: string;
  readonly resource: string;
  readonly name: string;
}

export type Check = { readonly message: string } & (
  | { readonly type: "workload"; readonly object: string; readonly replicas: number }
  | { readonly type: "get"; readonly args: readonly string[]; readonly expression: string; readonly expected?: string | undefined }
  | { readonly type: "absent"; readonly args: readonly string[] }
  | { readonly type: "lab"; readonly expression: string }
  | { readonly type: "access"; readonly args: readonly string[]; readonly user: string; readonly isAllowed: boolean }
  /** If it is exhaustive, the user has at most these permissions. Otherwise the user has none of them. */
  | { readonly type: "permissions"; readonly permissions: readonly Permission[]; readonly user: string; readonly isExhaustive: boolean }
  | { readonly type: "run"; readonly script: string; readonly undo: string | undefined }
  | { readonly type: "exec"; readonly args: readonly string[]; readonly command: string; readonly output: string }
  | { readonly type: "logs"; readonly args: readonly string[]; readonly output: string }
);

export interface Unit {
  readonly path: string;
  /** The file's name without its number and extension. */
  readonly name: string;
  readonly kind: "lesson" | "incident";
  readonly title: string;
  readonly namespace: string;
  readonly isLabOnly: boolean;
  /** What the student reads, from the title on. */
  readonly blocks: readonly Block[];
  readonly tasks: readonly Task[];
  readonly setup: readonly Block[];
  readonly cleanup: readonly Block[];
}
