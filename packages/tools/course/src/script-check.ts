// A check that acts on the cluster, observes the result, and undoes its changes.
import { isReady } from "@lenj/client/object-state";
import { readDurationMs } from "@lenj/lab";
import type { corev1 } from "@lenj/proto/k8s";
import type { Command } from "@lenj/shell/process";
import { sh } from "@lenj/shell/utilities/sh";
import { nameOf, reasonOf } from "./observations.js";
import { Runner } from "./runner.js";
import type { Check } from "./unit.js";

const intervalMsMax = 1000;
const recreateMsMax = 60_000;

/** `within DURATION SCRIPT` repeats the script, silently, until it succeeds. */
const within =
  (runner: Runner): Command =>
  async (call) => {
    const [duration = "", script, extra] = call.args;
    const timeoutMs = readDurationMs(duration);
    if (timeoutMs === undefined || script === undefined || extra !== undefined) throw new Error("usage: within DURATION SCRIPT");
    const attempt = async (): Promise<number> => sh({ ...call, args: ["-c", script], stdout: () => {}, stderr: () => {} });
    return runner.poll(timeoutMs, attempt, (code) => code === 0, intervalMsMax);
  };

/** `recreate SELECTOR` deletes these pods, and waits until as many new ones are Ready. It leaves their workload unchanged. */
const recreate =
  (runner: Runner): Command =>
  async ({ args: [selector, extra], stderr }) => {
    if (selector === undefined || extra !== undefined) throw new Error("usage: recreate SELECTOR");
    const list = (): Promise<corev1.Pod[]> => runner.get("pods", "-l", selector);
    const old = await list();
    const countMin = Math.max(1, old.filter(({ metadata }) => !metadata?.deletionTimestamp).length);
    const isNew = (pod: corev1.Pod): boolean => isReady(pod) && !old.some(({ metadata }) => metadata?.uid === pod.metadata?.uid);
    const isDone = (pods: readonly corev1.Pod[]): boolean => pods.length >= countMin && pods.every(isNew);
    await runner.kubectl(["delete", "pods", "-l", selector, "--now", "--wait=false"]);
    const pods = await runner.poll(recreateMsMax, list, isDone, intervalMsMax);
    if (isDone(pods)) return 0;
    const found = pods.map((pod) => `${nameOf(pod)} (${reasonOf(pod)})`).join(", ") || "none";
    stderr(`Deleted the pods with ${selector}, and expected ${countMin} new ones to be Ready within a minute. Found ${found}.\n`);
    return 1;
  };

/** `cordon NODE` lasts until the check ends. A node that the student has cordoned is not added to `cordoned`. */
const cordon =
  (runner: Runner, cordoned: string[]): Command =>
  async ({ args: [name, extra] }) => {
    if (name === undefined || extra !== undefined) throw new Error("usage: cordon NODE");
    const [node] = await runner.get<corev1.Node>(`node/${name}`);
    if (node?.spec?.unschedulable !== true) cordoned.push(name);
    await runner.kubectl(["cordon", name]);
    return 0;
  };

/** Throws Error with the text that the script gave to `fail`, or else with its last line. */
export async function runScriptCheck(runner: Runner, { script, undo }: Extract<Check, { type: "run" }>): Promise<void> {
  let failure: string | undefined;
  const fail: Command = ({ args }) => {
    failure ??= args.join(" ").replace(/\s+/g, " ");
    return 1;
  };
  const cordoned: string[] = [];
  const run = async (target: Runner, text: string, prefix: string): Promise<void> => {
    const commands = { fail, within: within(target), recreate: recreate(target), cordon: cordon(target, cordoned) };
    const { exitCode, output } = await target.createTerminal(commands).run(text);
    if (exitCode !== 0) failure ??= prefix + (output.trim().split("\n").at(-1) || `exit code ${exitCode}`);
  };
  try {
    await run(runner, script, "");
  } finally {
    // Also after Ctrl-C.
    const cleaner = new Runner(runner.host, runner.unit, new AbortController().signal);
    if (undo !== undefined) await run(cleaner, undo, "Cannot undo the test: ");
    for (const name of cordoned) await run(cleaner, `kubectl uncordon ${name}`, "Cannot undo the test: ");
  }
  if (failure !== undefined) throw new Error(failure);
}
