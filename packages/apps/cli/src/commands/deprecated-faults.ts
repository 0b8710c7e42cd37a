// The fault commands of earlier releases. They keep working, but are left out of help.
import { type FaultType, faultsOf, parametersOf } from "@lenj/faults";
import { describeLink, unknownName } from "@lenj/lab";
import { injectAll } from "@lenj/lab-commands/inject";
import type { Command } from "commander";
import { parseBits, parseBytes, parseCount, parseMilliseconds, parsePercent, parseSkew } from "../arguments.js";
import type { ProgramContext } from "./context.js";

interface Setting {
  readonly types: readonly FaultType[];
  readonly target: string;
  /** By field. Without any that is set and not 0, the faults are cleared. */
  readonly values: Readonly<Record<string, number | string | undefined>>;
  /** For a fault without parameters. */
  readonly isOn?: boolean;
  /** Default: the fault's own description. */
  readonly text?: string;
  readonly clearedText: string;
}

type Options = Readonly<Record<string, number | undefined>>;

/** @deprecated Use the commands of faults.ts. */
export function addDeprecatedFaults(program: Command, context: ProgramContext): void {
  const add = (usage: string, instead: string): Command =>
    program
      .command(usage, { hidden: true })
      .description(`deprecated: use ${instead}`)
      .option("--for <duration>", "clear the fault after this time", parseMilliseconds);

  /** Each command replaces everything that it set earlier on the same target. */
  const set = ({ types, target, values, isOn, text, clearedText }: Setting, forMs: number | undefined): Promise<void> =>
    context.change(async (lab) => {
      const given = Object.fromEntries(Object.entries(values).filter(([, value]) => value !== undefined && value !== 0));
      const spelling = { name: "", types, parameters: types.flatMap(parametersOf), needsParameter: false };
      const faults = (isOn ?? Object.keys(given).length > 0) ? faultsOf(spelling, target, given) : [];
      if (faults.length === 0) {
        const supported = (await lab.capabilities()).faults;
        const targets = types.map((type) => supported[type])[0];
        if (targets === undefined) throw new Error(`This lab does not support the ${types.join(", ")} fault`);
        if (!targets.includes(target)) throw unknownName("target", target, targets);
      }
      await lab.clear({ target, types });
      const [first, ...rest] = await injectAll(context, lab, faults, forMs);
      if (first === undefined) return { subject: target, text: clearedText };
      const duration = forMs ? ` (for ${forMs / 1_000} s)` : "";
      return [text === undefined ? first : { subject: target, text: text + duration }, ...rest.slice(faults.length - 1)];
    });

  add("link <host>", "delay, loss and bandwidth")
    .option("--delay <duration>", "time added to each packet", parseMilliseconds)
    .option("--loss <percentage>", "share of packets to drop", parsePercent)
    .option("--rate <bits>", "bits per second, such as 1mbit", parseBits)
    .action((target: string, { delay, loss, rate, for: forMs }: Options) => {
      const values = { ...(delay && { delayMs: delay }), ...(loss && { lossPercent: loss }), ...(rate && { rateBits: rate }) };
      const text = `has a link ${describeLink(values)}`;
      return set({ types: ["delay", "loss", "bandwidth"], target, values, text, clearedText: "has its whole link again" }, forMs);
    });

  add("disk <process>", "io-fault")
    .option("--delay <duration>", "time added to each fsync", parseMilliseconds)
    .option("--full", "fail each fsync with ENOSPC")
    .option("--broken", "fail each fsync with EIO")
    .action((target: string, { delay, full, broken, for: forMs }: Options) => {
      const values = { delayMs: delay, error: full ? "full" : broken ? "broken" : undefined };
      return set({ types: ["io-fault"], target, values, clearedText: "has its whole disk again" }, forMs);
    });

  add("press <node>", "stress")
    .option("--cpu <number>", "number of CPUs to keep busy", parseCount)
    .option("--memory <bytes>", "memory to allocate", parseBytes)
    .option("--disk <bytes>", "disk space to fill; needs a lab started with --node-disk", parseBytes)
    .action((target: string, { cpu, memory, disk, for: forMs }: Options) => {
      const values = { cpus: cpu, memoryBytes: memory, diskBytes: disk };
      return set({ types: ["stress"], target, values, clearedText: "has its whole room again" }, forMs);
    });

  add("skew <process> <duration>", "clock-skew")
    .allowUnknownOption()
    .action((target: string, by: string, { for: forMs }: Options) =>
      set({ types: ["clock-skew"], target, values: { skewMs: parseSkew(by) }, clearedText: "has the right time again" }, forMs),
    );

  add("refuse <process>", "throttle")
    .option("--end", "clear the fault")
    .action((target: string, { end, for: forMs }: Options) => {
      const texts = { text: "is refused by the api-server", clearedText: "is answered by the api-server again" };
      return set({ types: ["throttle"], target, values: {}, isOn: !end, ...texts }, forMs);
    });
}
