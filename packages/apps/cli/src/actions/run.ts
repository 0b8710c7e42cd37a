// `lenj run`: a program of the host as a client on the nodes' network.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { constants } from "node:os";
import { NetworkClient } from "@lenj/lab/backends";
import { findLab, readOwnLab } from "@lenj/lab/drivers";
import { hostSocketVariable, serveHostCommands } from "../drivers/host-commands.js";
import { parseEgressVariable } from "../egress-options.js";
import { slirpProblem } from "../launchers/egress.js";
import { backendOf } from "../up-options.js";

const warn = (text: string): void => void process.stderr.write(`Warning: ${text}\n`);

/** Without `state`, on the network of the kind clusters. Resolves with the command's exit code. */
export async function runAsClient(given: readonly string[], state?: string): Promise<number> {
  const command = given[0] === "--" ? given.slice(1) : given;
  if (command.length === 0) throw new Error("Name a command to run.");
  if (process.platform !== "linux") throw new Error("This command needs Linux or WSL2.");
  if (process.env[hostSocketVariable] !== undefined) throw new Error("This command already runs under `lenj run`.");
  if (state !== undefined && findLab(state) === undefined)
    throw new Error(`No lab in ${state}: start one with \`lenj up\`, or use --kind for the network of the kind clusters`);
  const lab = state === undefined ? undefined : readOwnLab(state);
  const backend = lab === undefined ? "namespaces" : backendOf(lab.config);
  if (backend !== "namespaces") throw new Error(`\`lenj run\` needs the namespaces backend, and this lab has the ${backend} backend.`);
  const isEgressOff = parseEgressVariable(process.env["LENJ_EGRESS"], undefined);
  const problem = isEgressOff ? undefined : slirpProblem();
  if (problem !== undefined) warn(`the command reaches no other network: ${problem}`);
  const client = await NetworkClient.start({ lab, hasEgress: !isEgressOff && problem === undefined, warn });
  // The path of a socket must be short, whatever TMPDIR is.
  const directory = mkdtempSync("/tmp/lenj-run-");
  try {
    await serveHostCommands(`${directory}/socket`, () => client.sync());
    return await runToEnd(client.commandOf(command), { ...process.env, [hostSocketVariable]: `${directory}/socket` });
  } finally {
    client.close();
    rmSync(directory, { recursive: true, force: true });
  }
}

/** The command needs its network while it cleans up, so signals end only it. A terminal sends its own to both processes. */
async function runToEnd([program = "", ...args]: readonly string[], env: NodeJS.ProcessEnv): Promise<number> {
  const child = spawn(program, args, { stdio: "inherit", env });
  for (const signal of ["SIGINT", "SIGQUIT", "SIGTERM", "SIGHUP"] as const)
    process.on(signal, () => (process.stdin.isTTY && /INT|QUIT/.test(signal)) || child.kill(signal));
  const [code, signal] = (await once(child, "exit")) as [number | null, NodeJS.Signals];
  return code ?? 128 + constants.signals[signal];
}
