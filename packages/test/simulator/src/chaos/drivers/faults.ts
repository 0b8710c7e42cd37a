// Injects faults into real store members, one at a time.
import { setTimeout as sleep } from "node:timers/promises";
import type { Random } from "@lenj/base";
import { leaderName } from "@lenj/store/testing";
import type { ModelFault } from "../../kernel/fault-schedule.js";
import type { Members } from "./members.js";

const quietMs = 1_000;
const linkFaults = ["cut", "stalled", "halfClosed"] as const;
type FaultKind = ModelFault<"kill" | "pause" | "partition" | "io-fault:full" | "io-fault:frozen">;
type Choice = readonly [FaultKind, "random" | "leader" | "all"];
const processFaults: readonly Choice[] = [
  ["kill", "random"],
  ["kill", "leader"],
  ["kill", "all"],
  ["pause", "random"],
  ["pause", "leader"],
  ["partition", "random"],
];
const diskFaults: readonly Choice[] = [
  ["io-fault:full", "random"],
  ["io-fault:full", "leader"],
  ["io-fault:full", "all"],
  ["io-fault:frozen", "random"],
  ["io-fault:frozen", "leader"],
];
/** Enough for only a few writes, so that a slow host fills it too. */
const freeBytes = { min: 8 * 1024, span: 16 * 1024 };

interface Fault {
  /** For the log. */
  readonly detail?: string;
  begin(victim: string): void | Promise<void>;
  end(victim: string): void | Promise<void>;
}

/** Runs for `seconds`. Resolves with the number of faults. */
export async function injectFaults(
  members: Members,
  random: Random,
  { seconds, log }: { readonly seconds: number; readonly log: (line: string) => void },
): Promise<number> {
  const endMs = performance.now() + seconds * 1_000;
  const choices = members.hasDisks ? [...processFaults, ...diskFaults] : processFaults;
  const { names } = members;
  let count = 0;
  for (; performance.now() < endMs; count += 1) {
    const [kind, who] = choices[random.below(choices.length)] as Choice;
    const leader = who === "leader" ? await leaderName(members.cluster) : undefined;
    const victims = who === "all" ? names : [leader ?? (names[random.below(names.length)] as string)];
    const fault = faultOf(kind, members, random);
    // A disk fault takes longer to be noticed.
    const lastMs = 500 + random.below(kind.startsWith("io-fault") ? 5_000 : 2_500);
    log(`${kind} ${victims.join(" ")} (${[who, fault.detail ?? []].flat().join(", ")}) for ${lastMs} ms`);
    await Promise.all(victims.map((victim) => fault.begin(victim)));
    await sleep(lastMs);
    await Promise.all(victims.map((victim) => fault.end(victim)));
    await sleep(quietMs);
  }
  return count;
}

function faultOf(kind: FaultKind, members: Members, random: Random): Fault {
  const { cluster } = members;
  switch (kind) {
    case "kill":
      return { begin: (victim) => cluster.signal(victim, "SIGKILL"), end: (victim) => members.start(victim) };
    case "pause":
      return { begin: (victim) => cluster.signal(victim, "SIGSTOP"), end: (victim) => cluster.signal(victim, "SIGCONT") };
    case "partition": {
      const link = linkFaults[random.below(linkFaults.length)] as (typeof linkFaults)[number];
      return { detail: link, begin: (victim) => members.relay(victim).set(link), end: (victim) => members.relay(victim).set(undefined) };
    }
    case "io-fault:full": {
      const leftBytes = freeBytes.min + random.below(freeBytes.span);
      return {
        detail: `${leftBytes} bytes free`,
        begin: (victim) => members.disk(victim).fill(leftBytes),
        end: (victim) => members.disk(victim).makeRoom(),
      };
    }
    case "io-fault:frozen":
      return {
        begin: (victim) => members.disk(victim).freeze(),
        end: (victim) => members.disk(victim).thaw(),
      };
  }
}
