// The playground's session as a student's terminal.
import type { Terminal } from "@lenj/course/runner";
import type { Session } from "@lenj/playground/session/session";
import { Shell } from "@lenj/shell/shell";

/** Selects other values and another trace. */
export const seed: number = Number(process.env["LENJ_COURSE_SEED"] ?? 1);
export const virtualMsMax = 1_200_000;

export function terminalOf({ files, commands, cwd, lab }: Session, signal: AbortSignal): Terminal {
  return {
    write: (name, text) => files.write(`${cwd}/${name}`, text),
    async run(script) {
      let output = "";
      const write = (text: string): string => (output += text);
      const shell = new Shell({ files, commands, cwd, clock: lab.clock });
      return { exitCode: await shell.run(`set -e; ${script}`, { stdout: write, stderr: write, signal }), output };
    },
  };
}
