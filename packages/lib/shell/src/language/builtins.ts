// The commands that change the shell's own state.
import { untilAborted } from "../cancellation.js";
import { resolvePath } from "../files.js";
import { escapeRegExp } from "./glob.js";
import { type Context, Jump } from "./state.js";
import { ShellError } from "./syntax.js";

/** Returns the exit code; nothing means 0. */
type Builtin = (args: readonly string[], context: Context, assigned: ReadonlyMap<string, string>) => Promise<number> | number | undefined;

export const terminatedCode = 143;

function jump(kind: Jump["kind"], status?: number): never {
  throw new Jump(kind, status);
}

function fail({ stderr }: Context, message: string, code: number): number {
  stderr(`sh: ${message}\n`);
  return code;
}

/** Applies NAME=VALUE or NAME, and returns the name. */
function assign(values: Map<string, string>, assignment: string): string {
  const [name = "", value] = assignment.split(/=(.*)/s);
  if (value !== undefined) values.set(name, value);
  return name;
}

export const builtins: ReadonlyMap<string, Builtin> = new Map(
  Object.entries<Builtin>({
    ":": () => 0,
    exit: ([code], { state }) => {
      if (code !== undefined && !/^\d+$/.test(code)) throw new ShellError(`exit: Illegal number: ${code}`);
      return jump("exit", Number(code ?? state.status) % 256);
    },
    break: () => jump("break"),
    continue: () => jump("continue"),
    pwd: (_, { state, stdout }) => void stdout(`${state.cwd}\n`),
    cd: ([path], context) => {
      const { state, files } = context;
      const directory = resolvePath(
        state.cwd,
        (path === "-" ? state.variables.get("OLDPWD") : (path ?? state.variables.get("HOME"))) ?? "/",
      );
      if (files.typeOf(directory) !== "directory") return fail(context, `cd: can't cd to ${path}`, 2);
      if (path === "-") context.stdout(`${directory}\n`);
      state.variables.set("OLDPWD", state.cwd);
      state.cwd = directory;
      state.variables.set("PWD", directory);
      return 0;
    },
    export: (assignments, { state }): undefined => {
      for (const assignment of assignments) state.exported.add(assign(state.variables, assignment));
    },
    alias: (assignments, { state, stdout }): undefined => {
      if (assignments.length === 0) for (const [name, text] of state.aliases) stdout(`alias ${name}='${text}'\n`);
      for (const assignment of assignments) assign(state.aliases, assignment);
    },
    unalias: (names, { state }): undefined => {
      for (const name of names) state.aliases.delete(name);
    },
    unset: (names, { state }): undefined => {
      for (const name of names) state.variables.delete(name);
    },
    set: (args, { state }): undefined => {
      for (const arg of args
        .join(" ")
        .replace(/o pipefail/g, "P")
        .match(/\S+/g) ?? []) {
        if (!/^[-+][euxBP]+$/.test(arg)) throw new ShellError(`set: Illegal option ${arg}`);
        for (const letter of arg.slice(1)) state.options[arg.startsWith("-") ? "add" : "delete"](letter);
      }
    },
    read: async (args, { state, stdin, signal }, assigned) => {
      const line = await untilAborted(signal, stdin.readLine());
      const names = args.filter((arg) => arg !== "-r");
      const separators = assigned.get("IFS") ?? state.variables.get("IFS") ?? " ";
      const isBlank = separators.includes(" ");
      const boundary = isBlank ? /\s+(.*)/ : new RegExp(`[${escapeRegExp(separators)}](.*)`);
      let rest = isBlank ? line.trim() : line.replace(/\n$/, "");
      for (const [index, name] of names.entries()) {
        const [first = "", others = ""] = index === names.length - 1 ? [rest] : rest.split(boundary);
        state.variables.set(name, first);
        rest = others;
      }
      return line.endsWith("\n") ? 0 : 1;
    },
    trap: ([script, ...signals], context) => {
      if (signals.some((name) => name === "EXIT" || name === "0")) return fail(context, "trap: EXIT is not supported", 2);
      if (signals.some((name) => /^((SIG)?TERM|15)$/.test(name)))
        context.onTerminate?.(() => {
          context.state.pendingTrap = script === "-" ? undefined : script;
          if (script !== "") context.state.interruptWait?.();
        });
      return 0;
    },
    wait: async (ids, { state, signal }) => {
      const jobs = ids.length === 0 ? [...state.jobs.values()] : ids.map((id) => state.jobs.get(id.replace("%", "")));
      const exited = Promise.all(jobs.map(async (job) => (await job?.exited) ?? 127)).then((codes) => codes[ids.length - 1] ?? 0);
      const trapped = new Promise<number>((resolve) => {
        state.interruptWait = () => resolve(terminatedCode);
      });
      return await untilAborted(signal, Promise.race([exited, trapped]));
    },
    kill: (args, context) => {
      for (const id of args.filter((arg) => !arg.startsWith("-"))) {
        const job = context.state.jobs.get(id.replace("%", ""));
        if (job === undefined) return fail(context, `kill: ${id}: No such process`, 1);
        job.kill();
      }
      return 0;
    },
  }),
);
