// The commands of every image that has a shell.
import type { Clock } from "@lenj/base";
import { utf8Length } from "@lenj/base/bytes";
import { standardCommands } from "@lenj/shell/commands";
import { resolvePath } from "@lenj/shell/files";
import type { Command } from "@lenj/shell/process";
import { sleep } from "@lenj/shell/utilities/control";
import { bash } from "@lenj/shell/utilities/sh";
import { utility } from "@lenj/shell/utilities/utility";
import { curl, wget } from "./http-clients.js";
import type { System } from "./image.js";
import { inspectionTools } from "./inspection.js";
import { dig, nc, nslookup } from "./network-tools.js";

const refuse =
  (reason: string): Command =>
  () => {
    throw new Error(reason);
  };
const noPackages = refuse("simulated images have no packages, but they include curl, wget, nc, nslookup and dig");

/** After a checkpoint, it waits only for the rest of its time. */
const resumableSleep =
  (system: System): Command =>
  (caller) => {
    const { clock } = caller;
    let sleptMs = clock.monotonicMs() - system.memoryOf(caller, { startMs: clock.monotonicMs() }).startMs;
    const after: Clock["after"] = (delayMs, run) => {
      const skippedMs = Math.min(delayMs, sleptMs);
      sleptMs -= skippedMs;
      return clock.after(delayMs - skippedMs, run);
    };
    return sleep({ ...caller, clock: { monotonicMs: () => clock.monotonicMs(), wallMs: () => clock.wallMs(), after } });
  };

/** Those of the stand-ins for public images. */
export const publicTools = (system: System): Record<string, Command> => ({
  ...tools(system),
  bash,
  curl: curl(system),
  dig: dig(system),
  ping: refuse("the simulated network has no ICMP. Test a port with nc -zv HOST PORT"),
  apk: noPackages,
  apt: noPackages,
  "apt-get": noPackages,
});

export function tools(system: System): Record<string, Command> {
  return {
    ...standardCommands,
    ...inspectionTools(system),
    sleep: resumableSleep(system),
    nc: nc(system),
    wget: wget(system),
    nslookup: nslookup(system),
    hostname: utility("i", ({ options, files, stdout }) =>
      stdout(options.has("i") ? `${system.namespace.address}\n` : files.read("/etc/hostname")),
    ),
    stat: utility("Lc:", ({ options, operands, files, cwd, stdout }) => {
      if (options.get("c")?.[0] !== "%s") throw new Error("only -c %s is supported");
      for (const path of operands) stdout(`${utf8Length(files.read(resolvePath(cwd, path)))}\n`);
    }),
    kill: ({ args }) => {
      const pid = Number(args.at(-1));
      if (pid !== 1 && system.processes.running.has(pid)) throw new Error("the simulated kill can signal only process 1");
      if (pid !== 1) throw new Error(`(${args.at(-1) ?? ""}): No such process`);
      // From inside its container, the first process gets only the signals that it handles.
      if (/^(-(s )?(15|(SIG)?TERM) )?1$/.test(args.join(" "))) system.terminate();
      return 0;
    },
  };
}
