import { delay } from "@lenj/base";
import { type Command, inputOf } from "../process.js";
import { spawn } from "../spawn.js";

const clearScreen = "\x1b[H\x1b[2J";
/** As in procps, a shorter interval is raised to this. */
const intervalSecondsMin = 0.1;

/** Its options end at the first word of the command. */
export const watch: Command = async ({ args, ...parent }) => {
  const words = [...args];
  let [seconds, hasTitle] = [2, true];
  while (words[0]?.startsWith("-")) {
    const option = words.shift() ?? "";
    const interval = /^(?:-n|--interval=?)(.*)$/.exec(option)?.[1];
    if (interval !== undefined) seconds = Math.max(Number(interval || words.shift()), intervalSecondsMin);
    else if (option === "-t" || option === "--no-title") hasTitle = false;
    else throw new Error(`option ${option} is not supported`);
  }
  if (!Number.isFinite(seconds) || words.length === 0) throw new Error("usage: watch [-n SECONDS] [-t] COMMAND");
  const script = words.join(" ");
  for (;;) {
    // The screen keeps the last result while the command runs.
    let screen = clearScreen + (hasTitle ? `Every ${seconds.toFixed(1)}s: ${script}\n\n` : "");
    const write = (text: string): void => void (screen += text);
    await spawn(["sh", "-c", script], { ...parent, stdin: inputOf(""), stdout: write, stderr: write, terminal: undefined });
    parent.stdout(screen);
    await delay(parent.clock, seconds * 1_000, parent.signal);
  }
};
