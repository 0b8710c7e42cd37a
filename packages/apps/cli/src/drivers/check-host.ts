// Checks that this host can run the namespaces backend, and offers to install missing system packages.
import { createInterface } from "node:readline";
import { findProgram } from "@lenj/base/programs";
import { diagnose, type HostFacts, installCommand, isBlocking, requiredCommands, summarize } from "@lenj/lab";
import { probeHost, tryRun } from "@lenj/lab/drivers";
import type { Progress } from "./follow-start.js";
import { runInForeground } from "./foreground.js";

/** Says in two lines what a lab will lack and how to add it. Throws them as an Error if the backend cannot run. */
export async function checkHost(say: Progress): Promise<void> {
  const host = await probeHost();
  const checks = diagnose((await offerInstall(host, say)) ? await probeHost() : host);
  const lines = summarize(checks);
  if (checks.some(isBlocking)) throw new Error(lines.join("\n"));
  for (const line of lines) say(line);
}

/** Optional commands are installed only together with required ones. Returns whether it tried. */
async function offerInstall(host: HostFacts, say: Progress): Promise<boolean> {
  const command = installCommand(host, host.missingCommands);
  if (command === undefined || !host.missingCommands.some((name) => requiredCommands.includes(name))) return false;
  if (process.stdin.isTTY && process.stdout.isTTY) {
    if (!host.isRoot && findProgram("sudo") === undefined) return false;
    if (!(await confirm(`Lenj needs system packages to run containers. Run \`${command}\`? [y/N] `))) return false;
    await runInForeground(["sh", "-c", command]);
    return true;
  }
  // `npm start` is a complete set-up, and sets this variable.
  if (!host.isRoot || process.env["LENJ_SET_UP"] !== "1") return false;
  say(`installing system packages: ${command}`);
  const { code, stderr } = await tryRun("sh", ["-c", command], { env: { ...process.env, DEBIAN_FRONTEND: "noninteractive" } });
  if (code !== 0) say(`the installation failed: ${stderr.trim().split("\n").at(-1)}`);
  return true;
}

async function confirm(question: string): Promise<boolean> {
  process.stdout.write(question);
  const lines = createInterface({ input: process.stdin, terminal: false });
  const answer = await new Promise<string>((resolve) => lines.once("line", resolve).once("close", () => resolve("")));
  lines.close();
  return /^y(es)?$/i.test(answer.trim());
}
