// `lenj learn`: keeps the student's progress in the lab's state directory, and the namespace in its kubeconfig.
import { existsSync, readFileSync } from "node:fs";
import { writeDurably } from "@lenj/base/durable";
import { createLabHost } from "@lenj/course/drivers/lab-host";
import { learn } from "@lenj/course/learn";
import type { Invocation } from "@lenj/course/usage";
import { findLab, labPaths, readOwnLab, readUserText } from "@lenj/lab/drivers";
import { useNamespace } from "./kubeconfig.js";

/** Resolves with the exit code. */
export function runLearn(invocation: Invocation, state: string): Promise<number> {
  if (["start", "test"].includes(invocation.verb) && findLab(state)?.config.backend === "process")
    throw new Error("The course needs pods that run, and those of the process backend run nothing. Take it in `lenj playground`.");
  const file = `${labPaths(state).state}/lenj-learn.json`;
  const host = createLabHost(() => readOwnLab(state), {
    useNamespace: (namespace) => useNamespace(readOwnLab(state), namespace),
    state: {
      read: () => (existsSync(file) ? readFileSync(file, "utf8") : ""),
      write: (text) => writeDurably(file, text),
    },
  });
  const stdout = (text: string): void => void process.stdout.write(text);
  return learn({ ...invocation, host, readFile: readUserText, stdout, signal: new AbortController().signal });
}
