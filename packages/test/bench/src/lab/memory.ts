// Whether a lab's memory stays level under a long load.
import { setTimeout as sleep } from "node:timers/promises";
import { eventually } from "@lenj/base/testing";
import { print } from "../rows.js";
import { median } from "../store/load.js";
import type { BenchLab } from "./bench-lab.js";
import { runLoadRound } from "./load.js";
import { memoryOf } from "./processes.js";

/** A killed API server is back within it. */
const restartMs = 15_000;

/** Only a sample of a ready lab counts: processes that have died take no memory. */
function megabytesOf(lab: BenchLab): Promise<number> {
  return eventually("the lab to be ready", () => {
    const bytes = memoryOf(lab.pids());
    lab.lenj("status");
    return bytes / 1e6;
  });
}

/** One round of load each `periodMs`. In the second half, the API server is also killed after each round. */
export async function measureSoak(lab: BenchLab, rounds: number, periodMs: number): Promise<void> {
  await lab.use(async () => {
    for (const [half, name] of ["soak", "soak with kills"].entries()) {
      const samples: number[] = [];
      for (let round = 0; round < rounds / 2; round += 1) {
        const next = sleep(periodMs);
        await runLoadRound(lab.kubeconfig, half * rounds + round);
        if (half === 1) lab.lenj("kill", "apiserver-1");
        await Promise.all([next, sleep(restartMs)]);
        samples.push(await megabytesOf(lab));
      }
      console.log(`${name}, MB by round: ${samples.map(Math.round).join(" ")}`);
      // In the first third, the store's history and V8's compiled code still grow.
      const third = (n: number): number => median(samples.slice((n * samples.length) / 3, ((n + 1) * samples.length) / 3));
      print(`${name}: memory in its last third, relative to the second`, "times", [[third(2) / third(1)]]);
    }
  });
}
