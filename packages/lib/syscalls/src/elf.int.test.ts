import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { describeNeeding, eventually, type Need, temporaryDirectory } from "@lenj/base/testing";
import { encodeLauncher, encodePause } from "./elf.js";
import { SIGCHLD } from "./kernel-constants.js";
import { clockCode } from "./machine-code.js";

const linux: Need = { what: "Linux", isMet: () => process.platform === "linux" };

describeNeeding(["llvm"], "the assembly source", () => {
  it("yields exactly the machine code that is shipped", () => {
    const script = fileURLToPath(new URL("../asm/assemble.mjs", import.meta.url));
    const generated = execFileSync(process.execPath, [script, "--stdout"], { encoding: "utf8" });
    expect(generated).toBe(readFileSync(new URL("../src/machine-code.ts", import.meta.url), "utf8"));
    const assembled = [...generated.matchAll(/`([^`]*)`/g)].map(([, hex = ""]) => hex.replaceAll("\n", ""));
    const shipped = [encodeLauncher("x64"), encodeLauncher("arm64"), encodePause("x64"), encodePause("arm64")];
    // The code follows the ELF header and two program headers.
    const executables = shipped.map((file) => Buffer.from(file.subarray(64 + 2 * 56)).toString("hex"));
    expect([...executables, clockCode.x64.replaceAll("\n", "")]).toEqual(assembled);
  });
});

for (const [architecture, emulator] of [
  ["x64", "qemu-x86_64"],
  ["arm64", "qemu-aarch64"],
] as const) {
  const isNative = process.arch === architecture;

  describeNeeding(isNative ? [linux] : [linux, "qemuUser"], `pause on ${architecture}`, () => {
    it.each(["SIGTERM", "SIGINT"] as const)("reaps its children and exits with 0 on %s", async (signal) => {
      const path = `${temporaryDirectory("pause")}/pause`;
      writeFileSync(path, encodePause(architecture), { mode: 0o755 });
      // The shell starts a child that runs until standard input is closed, and then becomes pause.
      const script = 'exec 3<&0; cat <&3 & echo $!; exec "$@"';
      const pause = spawn("sh", ["-c", script, "sh", ...(isNative ? [] : [emulator]), path], { stdio: ["pipe", "pipe", "inherit"] });
      const exited = once(pause, "exit");
      try {
        const child = `/proc/${Number(String(await once(pause.stdout, "data")))}`;
        await eventually("pause has set up its signals", () => ignores(pause.pid, SIGCHLD));
        expect(existsSync(child)).toBe(true);
        pause.stdin.end();
        await eventually("the child is gone, and is not a zombie", () => !existsSync(child));
        pause.kill(signal);
        expect(await exited).toEqual([0, null]);
      } finally {
        pause.kill("SIGKILL");
      }
    });
  });
}

function ignores(pid: number | undefined, signal: number): boolean {
  const mask = /^SigIgn:\s*(\w+)/m.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1];
  return ((BigInt(`0x${mask}`) >> BigInt(signal - 1)) & 1n) === 1n;
}
