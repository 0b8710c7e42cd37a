// The simulated behaviour of a pod on a fake node, set by a callback or by a pod annotation.
import { isRecord } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";

/** What a container does once it was started. Times are in milliseconds. */
export interface ContainerBehaviour {
  /** From its start to its first successful readiness and startup probe. A container without such probes waits for it, too. Default 0. */
  readonly readyAfterMs?: number;
  /**
   * The container exits by itself, counted from when it is ready. With a list, each start takes the next entry and the last one repeats.
   * An empty list means never. Default: init containers (not sidecars) and the containers of Job pods and Helm hook pods exit with
   * code 0 after one second; all others never exit.
   */
  readonly exit?: ContainerExit | readonly ContainerExit[];
  /** Its probes time out for a while. */
  readonly fails?: ProbeTrouble;
  /** From the signal to end until its end; its grace period may be shorter. Default 500. */
  readonly stopsAfterMs?: number;
  /** Why it cannot be started. */
  readonly startError?: string;
  readonly usage?: Usage;
}

export interface ContainerExit {
  readonly afterMs: number;
  readonly code: number;
  /** "OOMKilled". Default: "Completed" or "Error", as the code says. */
  readonly reason?: string;
  /** Its last words. */
  readonly message?: string;
}

export interface ProbeTrouble {
  /** Counted from the container's start. */
  readonly afterMs: number;
  /** Default: until its end. */
  readonly forMs?: number;
  /** Default: all. */
  readonly probe?: "readiness" | "liveness";
}

export interface Usage {
  readonly milliCPU?: number;
  readonly memoryBytes?: number;
  /** Written to its own layer, its volumes and logs. */
  readonly storageBytes?: number;
}

/** What a pod does after it was bound to the node. */
export interface PodBehaviour extends ContainerBehaviour {
  /** Until its containers are made. Default: between half a second and two. */
  readonly startsAfterMs?: number;
  /** Why its images cannot be pulled. */
  readonly pullError?: string;
  /** By name, for those that do other things than the pod's own fields say. */
  readonly containers?: Readonly<Record<string, ContainerBehaviour>>;
}

/** On a pod: its behaviour as JSON, such as {"readyAfterMs":5000,"exit":{"afterMs":60000,"code":1}}. */
export const behaviourAnnotation = "lenj.dev/behaviour";

export function behaviourOfContainer({ containers, ...pod }: PodBehaviour, name: string): ContainerBehaviour {
  return { ...pod, ...containers?.[name] };
}

export function exitOf({ exit }: ContainerBehaviour, restartCount: number): ContainerExit | undefined {
  if (exit === undefined || !isList(exit)) return exit;
  return exit[Math.min(restartCount, exit.length - 1)];
}

const isList = (exit: ContainerExit | readonly ContainerExit[]): exit is readonly ContainerExit[] => Array.isArray(exit);

/** What the pod's annotation says; nothing without one. Throws with the field that is wrong. */
export function annotatedBehaviour(pod: corev1.Pod): PodBehaviour {
  const text = pod.metadata?.annotations?.[behaviourAnnotation];
  if (text === undefined) return {};
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (error) {
    throw new Error(`annotation ${behaviourAnnotation} is not JSON: ${(error as Error).message}`);
  }
  check(value, podShape, "");
  return value as PodBehaviour;
}

type Shape =
  "amount" | "whole number" | "text" | readonly string[] | { readonly [field: string]: Shape } | ((value: unknown, path: string) => void);

const exitShape: Shape = { afterMs: "amount", code: "whole number", reason: "text", message: "text" };
const containerShape = {
  readyAfterMs: "amount",
  exit: (value, path) => {
    if (!Array.isArray(value)) check(value, exitShape, path);
    else for (const [position, item] of value.entries()) check(item, exitShape, `${path}[${position}]`);
  },
  fails: { afterMs: "amount", forMs: "amount", probe: ["readiness", "liveness"] },
  stopsAfterMs: "amount",
  startError: "text",
  usage: { milliCPU: "amount", memoryBytes: "amount", storageBytes: "amount" },
} satisfies Shape;
const podShape: Shape = {
  ...containerShape,
  startsAfterMs: "amount",
  pullError: "text",
  containers: (value, path) => {
    if (!isRecord(value)) fail(path, "an object");
    for (const [name, container] of Object.entries(value)) check(container, containerShape, `${path}.${name}`);
  },
};
/** Without these an exit or a trouble means nothing. */
const required = new Set(["exit.afterMs", "exit.code", "fails.afterMs"]);

function check(value: unknown, shape: Shape, path: string): void {
  if (typeof shape === "function") shape(value, path);
  else if (shape === "text") {
    if (typeof value !== "string") fail(path, "text");
  } else if (shape === "amount" || shape === "whole number") {
    if (typeof value !== "number" || value < 0 || (shape === "whole number" && !Number.isInteger(value))) fail(path, `a ${shape}`);
  } else if (isChoice(shape)) {
    if (!shape.includes(value as string)) fail(path, `one of ${shape.join(", ")}`);
  } else {
    if (!isRecord(value)) fail(path, "an object");
    for (const [field, item] of Object.entries(value)) {
      const own = shape[field];
      if (own === undefined) throw new Error(`annotation ${behaviourAnnotation}: unknown field ${JSON.stringify(join(path, field))}`);
      check(item, own, join(path, field));
    }
    const place = path.replace(/\[\d+\]$/, "").replace(/^containers\.[^.]*\./, "");
    for (const field of Object.keys(shape))
      if (required.has(`${place}.${field}`) && value[field] === undefined) fail(join(path, field), "given");
  }
}

const isChoice = (shape: Shape): shape is readonly string[] => Array.isArray(shape);
const join = (path: string, field: string): string => (path === "" ? field : `${path}.${field}`);

function fail(path: string, wanted: string): never {
  throw new Error(`annotation ${behaviourAnnotation}: ${path === "" ? "it" : path} must be ${wanted}`);
}
