// The commands of `lenj` that inspect a virtual lab.
import { delay } from "@lenj/base";
import { formatEvent, readStatusWithReconciles } from "@lenj/lab";
import type { LabContext } from "@lenj/lab-commands/context";
import { eventsSyntax, logsSyntax, placeSyntax, statusSyntax, whySyntax } from "@lenj/lab-commands/inspection";
import { aboutOf, parseTail } from "@lenj/lab-commands/parsers";
import { showPlacement } from "@lenj/lab-commands/place";
import { type StatusOptions, showStatus } from "@lenj/lab-commands/status";
import { formatWhy } from "@lenj/lab-commands/why";
import { resolvePath } from "@lenj/shell/files";
import { type Process, readAll } from "@lenj/shell/process";
import type { VirtualLab } from "@lenj/virtual-lab/types";
import type { ProgramContext, Subcommand } from "./program.js";

interface TailOptions {
  readonly follow: boolean;
  readonly tail: string;
}

const followMs = 250;

export const readFile = ({ files, cwd }: Process, name: string): string => files.read(resolvePath(cwd, name)).replace(/^\uFEFF/, "");

export function labContextOf(
  { user }: VirtualLab,
  { stdout, stderr, fail, terminal, clock, signal }: ProgramContext,
  namespace: () => string,
): LabContext {
  return {
    stdout,
    stderr,
    fail,
    isTerminal: terminal !== undefined,
    withLab: (use) => use(user.lab),
    namespace: async () => namespace(),
    sleep: (durationMs) => delay(clock, durationMs, signal),
    describeEviction: async () => "Its pods are evicted after 5 min, unless their tolerations differ. Fast-forward to see that.",
  };
}

export function inspectionCommands(lab: VirtualLab, current: () => string): Subcommand[] {
  const { user, clock } = lab;
  return [
    {
      ...statusSyntax,
      run: (context, _, options: StatusOptions) =>
        showStatus(labContextOf(lab, context, current), () => readStatusWithReconciles(user.lab), options),
    },
    {
      ...eventsSyntax,
      async run({ stdout, signal }, _, { follow, tail }: TailOptions) {
        const lines: string[] = [];
        for await (const event of user.lab.events({ sinceMs: 0 })) lines.push(formatEvent(event));
        stdout(tailOf(lines, tail).join(""));
        if (follow) for await (const event of user.lab.events({ follow, signal })) stdout(formatEvent(event));
      },
    },
    {
      ...logsSyntax,
      async run({ stdout, signal }, [name]: [string], { follow, tail }: TailOptions) {
        const print = (line: string): void => stdout(`${line}\n`);
        tailOf(lab.logs(name), tail).forEach(print);
        if (follow) await followLog(lab, name, signal, print);
      },
    },
    {
      ...whySyntax,
      async run({ stdout, signal }, [object, name]: [string, string?], { namespace = current() }: { namespace?: string }) {
        const status = await readStatusWithReconciles(user.lab);
        const readLog = (process: string): string =>
          status.processes.some(({ name }) => name === process) ? lab.logs(process).join("\n") : "";
        stdout(await formatWhy({ ...user, status, clock, readLog }, aboutOf(object, name), namespace, signal));
      },
    },
    {
      ...placeSyntax,
      async run(context, [names]: [string[]], { namespace = current() }: { namespace?: string }) {
        const input = names.includes("-") ? await readAll(context.stdin) : "";
        showPlacement(context, names, (name) => (name === "-" ? input : readFile(context, name)), namespace);
      },
    },
  ];
}

/** Prints the lines that a process logs from now on. */
export async function followLog(lab: VirtualLab, name: string, signal: AbortSignal, print: (line: string) => void): Promise<never> {
  for (let lines = lab.logs(name); ;) {
    await delay(lab.clock, followMs, signal);
    const last = lines.at(-1) ?? "";
    lines = lab.logs(name);
    for (const line of lines.slice(lines.lastIndexOf(last) + 1)) print(line);
  }
}

function tailOf(lines: readonly string[], tail: string): readonly string[] {
  const count = parseTail(tail);
  return count < 0 ? lines : lines.slice(Math.max(0, lines.length - count));
}
