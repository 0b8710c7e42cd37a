// A PID namespace: the commands that are running in one container, or in several.
import { untilAborted } from "@lenj/shell/cancellation";
import type { Command } from "@lenj/shell/process";

export class ProcessTable {
  readonly running = new Map<number, { readonly uid: number; readonly command: string }>();

  constructor(private nextPID = 1) {}

  /** The same commands, each of which is listed while it runs. */
  track(commands: Readonly<Record<string, Command>>, uid: number): Record<string, Command> {
    const tracked =
      (name: string, command: Command): Command =>
      async (caller) => {
        const pid = this.nextPID++;
        this.running.set(pid, { uid, command: [name, ...caller.args].join(" ") });
        try {
          return await untilAborted(caller.signal, command(caller));
        } finally {
          this.running.delete(pid);
        }
      };
    return Object.fromEntries(Object.entries(commands).map(([name, command]) => [name, tracked(name, command)]));
  }
}
