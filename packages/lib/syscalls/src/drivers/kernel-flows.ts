// Lists and deletes the kernel's conntrack entries.
import type { IPFamily } from "@lenj/base";
import { decodeFlows, encodeFlowRequest, encodeForget, type Flow } from "../conntrack/messages.js";
import { assembleListing, assembleRequests } from "../conntrack/programs.js";
import { type AssembledProgram, formatErrno } from "../index.js";
import { architecture, spawnProgram } from "./spawn.js";

export { tcpTupleOf } from "../conntrack/messages.js";

/** Entries deleted per program, well below the limit on a program's size. */
const forgottenAtOnce = 1_000;
const responseMs = 10_000;

/** Rejects where the kernel keeps no track, or this process may not ask. */
export function listFlows(family: IPFamily): Promise<Flow[]> {
  const flows: Flow[] = [];
  return runProgram(assembleListing(architecture(), encodeFlowRequest(family)), (bytes) => {
    const { flows: more, readBytes, end } = decodeFlows(bytes);
    flows.push(...more);
    if (typeof end === "number") throw new Error(`cannot list conntrack entries: ${formatErrno(end)}`);
    return end === "done" ? "done" : readBytes;
  }).then(() => flows);
}

/** Those that are gone meanwhile are forgotten, too. */
export async function forgetFlows(family: IPFamily, flows: readonly Pick<Flow, "tuple">[]): Promise<void> {
  for (let at = 0; at < flows.length; at += forgottenAtOnce) {
    const requests = flows.slice(at, at + forgottenAtOnce).map((flow) => encodeForget(family, flow));
    await runProgram(assembleRequests(architecture(), requests), () => 0);
  }
}

/** `onOutput` gets the unread output, and returns how much it consumed, or that it needs no more. */
function runProgram(program: AssembledProgram, onOutput: (bytes: Uint8Array) => number | "done"): Promise<void> {
  return new Promise((resolve, reject) => {
    const child = spawnProgram(program, { timeoutMs: responseMs });
    let held = Buffer.alloc(0);
    let isDone = false;
    child.stdout?.on("data", (chunk: Buffer) => {
      if (isDone) return;
      held = Buffer.concat([held, chunk]);
      try {
        const read = onOutput(held);
        if (read === "done") {
          isDone = true;
          child.kill("SIGKILL");
        } else held = held.subarray(read);
      } catch (error) {
        reject(error);
        child.kill("SIGKILL");
      }
    });
    child.once("error", reject);
    child.once("close", (code, signal) => {
      if (isDone || code === 0) resolve();
      else reject(new Error(`the kernel's connection tracking cannot be reached (exit code ${code ?? signal})`));
    });
  });
}
