// Faults that need a running command: strace for `io-fault`, and the load of `stress`.
//
// Owns:  those commands.
// H1. A command exits when its standard input closes, so the fault ends even if this process is killed.
// H2. A command that exits with its target is started again, until the fault is cleared.
import { spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { createInterface } from "node:readline";
import { setTimeout } from "node:timers/promises";
import type { Fault } from "@lenj/faults";
import { isHit, planDiskFault } from "../../faults/nodes-and-components/disk-plan.js";
import type { Container } from "../status.js";
import { firstLine } from "./engine.js";

const retryMs = 1_000;

/** A shell that runs its arguments, and prints a line once `isReady` succeeds. */
const guarded = (isReady: string): string[] => [
  "-c",
  `exec 3<&0; (until ${isReady}; do sleep 0.05; done; echo ready; exec > /dev/null 2>&1; read -r _ <&3; kill $$) & exec "$@"`,
  "sh",
];

export const stressArguments = ({ Id }: Container, { cpus = 0, memoryBytes = 0 }: Fault<"stress">): string[] => [
  ...["exec", "--interactive", Id, "sh", ...guarded("true")],
  ...["node", "dist/programs/lab-stress.js", String(cpus), String(memoryBytes)],
];

/** The target's container may not trace, so another one joins its PID namespace. */
export const straceArguments = ({ Id, Config }: Container, pid: string, fault: Fault<"io-fault">): string[] => [
  ...[
    "run",
    "--rm",
    "--pull=never",
    "--interactive",
    `--name=lenj-io-fault-${randomBytes(4).toString("hex")}`,
    `--pid=container:${Id}`,
    "--network=none",
  ],
  ...["--cap-add=SYS_PTRACE", "--security-opt=apparmor=unconfined", "--entrypoint=sh", Config.Image],
  ...[...guarded(`! grep -qs '^TracerPid:.0' /proc/${pid}/status`), "strace", ...planDiskFault(Number(pid), fault)],
];

export class FaultHelpers {
  readonly #stops = new Map<string, () => Promise<void>>();

  /** The calls that strace has delayed or failed, by target. */
  readonly diskHits = new Map<string, number>();

  /** Resolves when the fault is in effect. `plan` returns the arguments of `docker` for each start. */
  async start(fault: Fault, plan: () => Promise<string[]>): Promise<void> {
    await this.stop(fault);
    let isStopped = false;
    const launch = async (): Promise<{ exited: Promise<unknown>; end: () => void }> => {
      const child = spawn("docker", await plan(), { windowsHide: true });
      const exited = new Promise((resolve) => child.once("close", resolve));
      createInterface(child.stderr).on("line", (line) => {
        if (isHit(line)) this.diskHits.set(fault.target, (this.diskHits.get(fault.target) ?? 0) + 1);
      });
      await firstLine(child, `Cannot inject ${fault.type} into ${fault.target}`);
      if (isStopped) child.stdin.end();
      return { exited, end: () => child.stdin.end() };
    };
    let current = await launch();
    const keep = async (): Promise<void> => {
      for (await current.exited; !isStopped; await current.exited) {
        await setTimeout(retryMs);
        // A start fails while the target is down.
        if (!isStopped) current = await launch().catch(() => current);
      }
    };
    const kept = keep();
    this.#stops.set(keyOf(fault), () => {
      isStopped = true;
      current.end();
      return kept;
    });
  }

  async stop(fault: Fault): Promise<void> {
    const stop = this.#stops.get(keyOf(fault));
    this.#stops.delete(keyOf(fault));
    await stop?.();
  }
}

const keyOf = ({ type, target }: Fault): string => `${type} ${target}`;
