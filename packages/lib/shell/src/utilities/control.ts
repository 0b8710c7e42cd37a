// Utilities that wait, test conditions or run other commands.
import { delay, startDeadline } from "@lenj/base";
import { resolvePath } from "../files.js";
import { type Command, inputOf, type Process, readAll } from "../process.js";
import { spawn } from "../spawn.js";
import { parseInteger } from "./utility.js";

const dayMs = 86_400_000;
const unitsMs: Readonly<Record<string, number>> = { m: 60_000, h: 3_600_000, d: dayMs };

function parseIntervalMs(text = ""): number {
  if (/^inf(inity)?$/.test(text)) return Number.POSITIVE_INFINITY;
  if (!/^\d*\.?\d+[smhd]?$/.test(text)) throw new Error(`invalid time interval '${text}'`);
  return Math.round(Number.parseFloat(text) * (unitsMs[text.slice(-1)] ?? 1_000));
}

export const sleep: Command = async ({ args, clock, signal }) => {
  for (let leftMs = parseIntervalMs(args[0]); leftMs > 0; leftMs -= dayMs) await delay(clock, Math.min(leftMs, dayMs), signal);
  return 0;
};

export const timeout: Command = async ({ args: [interval, ...command], ...parent }) => {
  const deadline = startDeadline(parent.clock, parseIntervalMs(interval), parent.signal);
  try {
    return await spawn(command, { ...parent, signal: deadline.signal });
  } catch {
    return 124;
  } finally {
    deadline.cancel();
  }
};

/** Commands use no CPU time, so it reports only the elapsed time. */
export const time: Command = async ({ args, ...parent }) => {
  const startMs = parent.clock.monotonicMs();
  const code = await spawn(args, parent);
  const seconds = (parent.clock.monotonicMs() - startMs) / 1_000;
  parent.stderr(`\nreal\t${Math.floor(seconds / 60)}m${(seconds % 60).toFixed(3)}s\n`);
  return code;
};

export const env: Command = ({ args: [first = "printenv", ...args], ...parent }) => {
  const [name = "", value] = first.split(/=(.*)/s);
  return value === undefined ? spawn([first, ...args], parent) : env({ ...parent, args, env: { ...parent.env, [name]: value } });
};

export const xargs: Command = async ({ args, ...parent }) => {
  const words = [...args];
  const options = new Map<string, string>();
  while (words[0]?.startsWith("-")) {
    const [, letter, value] = /^-([InL]|r$)(.*)/.exec(words[0]) ?? [];
    if (letter === undefined) throw new Error(`option ${words[0]} is not supported`);
    words.shift();
    options.set(letter, letter === "r" ? "" : value || (words.shift() ?? ""));
  }
  if (words.length === 0) words.push("echo");
  const marker = options.get("I");
  const items = (await readAll(parent.stdin)).match(marker !== undefined || options.has("L") ? /\S.*/g : /\S+/g) ?? [];
  const size = Math.max(1, parseInteger(options.get("n") ?? options.get("L") ?? `${items.length}`));
  const commands = items.length === 0 && marker === undefined && !options.has("r") ? [words] : [];
  for (const [index, item] of items.entries())
    if (marker !== undefined) commands.push(words.map((word) => word.split(marker).join(item)));
    else if (index % size === 0) commands.push([...words, ...items.slice(index, index + size).flatMap((one) => one.match(/\S+/g) ?? [])]);
  let code = 0;
  for (const command of commands) if ((await spawn(command, { ...parent, stdin: inputOf("") })) !== 0) code = 123;
  return code;
};

/** There are no executables, but `spawn` accepts these paths. */
export const which: Command = ({ args, commands, stdout }) => {
  const found = args.filter((name) => Object.hasOwn(commands, name));
  for (const name of found) stdout(`/usr/bin/${name}\n`);
  return found.length > 0 && found.length === args.length ? 0 : 1;
};

/** The signs of the difference for which each comparison holds. */
const comparisons = new Map(Object.entries({ "-eq": [0], "-ne": [-1, 1], "-lt": [-1], "-le": [-1, 0], "-gt": [1], "-ge": [0, 1] }));

function holds(args: readonly string[], caller: Process): boolean {
  const [first = "", second = "", third = ""] = args;
  if (args.length < 2) return first !== "";
  if (args.length === 3 && /^[=!]?=$/.test(second)) return (first === third) === (second !== "!=");
  for (const operator of ["-o", "-a"]) {
    const at = args.indexOf(operator, 1);
    if (at < 0 || at === args.length - 1) continue;
    const sides = [args.slice(0, at), args.slice(at + 1)].map((side) => holds(side, caller));
    return operator === "-o" ? sides.includes(true) : !sides.includes(false);
  }
  if (first === "!") return !holds(args.slice(1), caller);
  const signs = comparisons.get(second);
  if (args.length === 3 && signs !== undefined) return signs.includes(Math.sign(parseInteger(first) - parseInteger(third)));
  if (args.length > 2 || !/^-[nzerwxfds]$/.test(first)) throw new Error(`${args.join(" ")}: unexpected operator`);
  if (first === "-n" || first === "-z") return (second === "") === (first === "-z");
  const path = resolvePath(caller.cwd, second);
  const type = second === "" ? undefined : caller.files.typeOf(path);
  if (first === "-f" || first === "-d") return type === (first === "-f" ? "file" : "directory");
  return first === "-s" && type === "file" ? caller.files.read(path) !== "" : type !== undefined;
}

export const test: Command = (caller) => (holds(caller.args, caller) ? 0 : 1);

export const bracket: Command = (caller) => {
  if (caller.args.at(-1) !== "]") throw new Error("missing ]");
  return test({ ...caller, args: caller.args.slice(0, -1) });
};
