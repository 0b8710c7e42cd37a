// Commands that break things on purpose, and mend them.

import { formatDistance } from "@lenj/dashboard/model/story";
import { readLab } from "@lenj/lab/state/drivers/lab-state";
import type { Command } from "commander";
import { parseBits, parseBytes, parseCount, parseMilliseconds, parsePercent, parseSkew } from "../arguments.js";
import type { ProgramContext } from "./context.js";

/** Kubernetes' own: what a pod tolerates of a node that is gone. */
const evictionAfterSecondsDefault = 300;

export function addFaults(program: Command, context: ProgramContext): void {
  program
    .command("kill <process>")
    .description("send SIGKILL to a process; the supervisor starts it again")
    .option("--hold", "do not start it again until `lenj start`", false)
    .option("--signal <name>", "signal to send", "SIGKILL")
    .option("--for <duration>", "keep it down for so long", parseMilliseconds)
    .action((name: string, options: { hold: boolean; signal: string; for?: number }) => {
      const hold = String(options.hold || options.for !== undefined);
      return context.change("/process", { name, verb: "kill", hold, signal: options.signal, ...lasting(options) });
    });

  program
    .command("pause <process>")
    .description("stop a process in its tracks (SIGSTOP), or all processes of a node")
    .option("--hold", "if it dies meanwhile, do not start it again", false)
    .option("--for <duration>", "let it go on after so long", parseMilliseconds)
    .action((name: string, options: { hold: boolean; for?: number }) =>
      context.change("/process", { name, verb: "pause", hold: String(options.hold), ...lasting(options) }),
    );

  for (const [verb, description] of [
    ["resume", "let a paused process or node go on"],
    ["start", "start a process that is held or stopped"],
    ["restart", "stop a process in order and start it again"],
    ["replace", "put a new member with an empty disk in the place of a store replica whose disk was lost or damaged"],
  ] as const) {
    program
      .command(`${verb} <process>`)
      .description(description)
      .action((name: string) => context.change("/process", { name, verb }));
  }

  program
    .command("power <state> <node>")
    .description("power a node off (everything on it dies at once) or on")
    .option("--graceful", "shut it down instead: its pods end in their own time first, critical ones last", false)
    .option("--for <duration>", "power it on again after so long", parseMilliseconds)
    .action(async (to: string, node: string, options: { graceful: boolean; for?: number }) => {
      if (to !== "on" && to !== "off") throw new Error(`Unknown power state ${JSON.stringify(to)}: must be on or off`);
      await context.change("/power", { to, node, graceful: String(options.graceful), ...lasting(options) });
      if (to === "on" || options.for !== undefined) return;
      const { evictionAfterSeconds = evictionAfterSecondsDefault } = readLab(context.state()).config;
      process.stdout.write(
        `Other nodes get its pods when it stays away for ${formatDistance(evictionAfterSeconds * 1_000)}: \`lenj up --eviction-after\` changes that\n`,
      );
    });

  program
    .command("partition <a> [b]")
    .description("cut two hosts (store-1, apiserver-1, node-2, ...) off from each other, or one from all others")
    .option("--one-way", "only what the first sends is lost", false)
    .option("--for <duration>", "heal it after so long", parseMilliseconds)
    .action((a: string, b: string | undefined, options: { oneWay: boolean; for?: number }) =>
      context.change("/partition", { a, b, oneWay: String(options.oneWay), ...lasting(options) }),
    );

  program
    .command("link <host>")
    .description("make a host's network slow, lossy or narrow, both ways; without an option: as good as it was")
    .option("--delay <duration>", "added to every packet", parseMilliseconds)
    .option("--loss <percentage>", "packets that are lost", parsePercent)
    .option("--rate <bits>", "at most so many a second, such as 1mbit", parseBits)
    .option("--for <duration>", "restore it after so long", parseMilliseconds)
    .action((host: string, options: { delay?: number; loss?: number; rate?: number; for?: number }) =>
      context.change("/link", {
        host,
        delayMs: options.delay?.toString(),
        lossPercent: options.loss?.toString(),
        rateBits: options.rate?.toString(),
        ...lasting(options),
      }),
    );

  program
    .command("disk <process>")
    .description("make what a process writes slow to reach the disk, or the disk full or broken; without an option: as good as it was")
    .option("--delay <duration>", "so much longer for each write that has to be there", parseMilliseconds)
    .option("--full", "there is no space left", false)
    .option("--broken", "nothing reaches it", false)
    .option("--for <duration>", "restore it after so long", parseMilliseconds)
    .action((name: string, { delay, full, broken, ...rest }: { delay?: number; full: boolean; broken: boolean; for?: number }) =>
      context.change("/disk", { name, delayMs: delay?.toString(), error: full ? "full" : broken ? "broken" : undefined, ...lasting(rest) }),
    );

  program
    .command("press <node>")
    .description("keep processors of a node busy, fill its memory or its disk; without an option: end that")
    .option("--cpu <number>", "processors", parseCount)
    .option("--memory <bytes>", "memory, such as 512Mi", parseBytes)
    .option("--disk <bytes>", "room on its disk, or all that is left; in a lab with --node-disk", parseBytes)
    .option("--for <duration>", "end it after so long", parseMilliseconds)
    .action((node: string, { cpu, memory, disk, ...rest }: { cpu?: number; memory?: number; disk?: number; for?: number }) =>
      context.change("/press", {
        node,
        cpus: cpu?.toString(),
        memoryBytes: memory?.toString(),
        diskBytes: disk?.toString(),
        ...lasting(rest),
      }),
    );

  program
    .command("skew <process> <duration>")
    .description("start a process anew with a clock that is ahead (5m) or behind (-5m); 0s: with the right one")
    .allowUnknownOption()
    .option("--for <duration>", "give it the right time after so long", parseMilliseconds)
    .action((name: string, by: string, options: { for?: number }) =>
      context.change("/skew", { name, skewMs: String(parseSkew(by)), ...lasting(options) }),
    );

  program
    .command("refuse <process>")
    .description("have the api-server refuse what the scheduler, the controller-manager or a kubelet asks (429, too many requests)")
    .option("--end", "answer it again", false)
    .option("--for <duration>", "answer it again after so long", parseMilliseconds)
    .action((name: string, options: { end: boolean; for?: number }) =>
      context.change("/refuse", { name, to: options.end ? undefined : "on", ...lasting(options) }),
    );

  program
    .command("heal [a] [b]")
    .description("undo partitions: all, those of one host, or the one between two")
    .action((a: string | undefined, b: string | undefined) => context.change("/heal", { a, b }));
}

/** A fault with an end of its own. */
const lasting = (options: { readonly for?: number }): { forMs?: string } =>
  options.for === undefined ? {} : { forMs: String(options.for) };
