// Commands that describe the container. They omit what the simulation does not model.
import { FileError, resolvePath } from "@lenj/shell/files";
import type { Command } from "@lenj/shell/process";
import { formatLines, utility } from "@lenj/shell/utilities/utility";
import type { System } from "./image.js";

const nameOf = (id: number): string => (id === 0 ? "root" : `${id}`);
const labelOf = (id: number): string => (id === 0 ? "0(root)" : `${id}`);

export function inspectionTools({ user: { uid, gid, groups }, processes, files }: System): Record<string, Command> {
  return {
    id: utility("ugG", ({ options, stdout }) => {
      if (options.size === 0) stdout(`uid=${labelOf(uid)} gid=${labelOf(gid)} groups=${groups.map(labelOf)}\n`);
      else stdout(`${options.has("u") ? uid : options.has("g") ? gid : groups.join(" ")}\n`);
    }),
    whoami: utility("", ({ stdout }) => {
      if (uid !== 0) throw new Error(`unknown uid ${uid}`);
      stdout("root\n");
    }),
    ps: utility("Aaefuwx", ({ stdout }) => {
      const rows = [...processes.running].map(([pid, one]) => `${`${pid}`.padStart(5)} ${nameOf(one.uid).padEnd(8)} ${one.command}`);
      stdout(formatLines(["PID   USER     COMMAND", ...rows]));
    }),
    mount: ({ args, stdout }) => {
      if (args.length > 0) throw new Error("a simulated container can only list its mounts");
      for (const { source = "rootfs", target, isReadOnly } of files.mounts)
        stdout(`${source} on ${target} type virtual (${isReadOnly ? "ro" : "rw"})\n`);
      return 0;
    },
    df: utility("hkP", ({ operands, cwd, stdout, stderr }) => {
      const mounts = operands.map((operand) => {
        const path = resolvePath(cwd, operand);
        if (files.typeOf(path) === undefined) throw new FileError("ENOENT", operand);
        return files.mountOf(path);
      });
      const rows = (mounts.length > 0 ? mounts : files.mounts).map(({ target }) => `virtual       -    -     -    - ${target}`);
      stdout(formatLines(["Filesystem Size Used Avail Use% Mounted on", ...rows]));
      stderr("df: simulated file systems have no size\n");
    }),
  };
}
