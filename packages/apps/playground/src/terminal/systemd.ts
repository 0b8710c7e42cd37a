// systemctl and journalctl for a node's kubelet, which the lab's supervisor runs.
import { delay } from "@lenj/base";
import { parseCommandLine } from "@lenj/lab-commands/command-line";
import { parseMilliseconds } from "@lenj/lab-commands/parsers";
import type { Command } from "@lenj/shell/process";
import type { VirtualLab } from "@lenj/virtual-lab/types";
import { followLog } from "./lenj-inspection.js";

const verbs = ["status", "is-active", "is-enabled", "start", "stop", "restart", "enable", "daemon-reload"];
const statusLines = 10;
const stopPollMs = 100;

/** Parses the flags of `usages`, of which combinations such as -xeu are taken apart. */
export function parseFlags<Flags>(args: readonly string[], ...usages: string[]): Partial<Flags> & { readonly operands: string[] } {
  const words = args.flatMap((word) => (/^-[a-z]{2,3}$/.test(word) ? [...word.slice(1)].map((letter) => `-${letter}`) : word));
  const options = usages.map((usage) => ({ usage, help: "" }));
  const parsed = parseCommandLine({ name: "", description: "", arguments: [{ usage: "[operands...]" }], options }, words);
  return { ...(parsed.options as Partial<Flags>), operands: parsed.args[0] as string[] };
}

function checkUnit(unit: string): void {
  if (!/^kubelet(\.service)?$/.test(unit))
    throw new Error(`Unit ${unit} could not be found. The playground's nodes have only kubelet.service.`);
}

const timeOf = (line: string): number => Date.parse((JSON.parse(line) as { time: string }).time);

const formatEntry = (node: string, line: string): string =>
  `${new Date(timeOf(line)).toUTCString().replace(/.{5}(..) (...) \d+ (\S+).*/, "$2 $1 $3")} ${node} kubelet: ${line}\n`;

export const systemctl =
  (lab: VirtualLab, node: string): Command =>
  async ({ args, stdout, clock, signal }) => {
    const { operands, now } = parseFlags<{ now: true }>(args, "--no-pager", "-l, --full", "--now");
    const [verb = "", ...units] = operands;
    if (!verbs.includes(verb)) throw new Error(`The playground supports only ${verbs.join(", ")}.`);
    // There are no unit files to reload, and the supervisor starts the kubelet at every boot.
    if (verb === "daemon-reload") return 0;
    if (units.length === 0) throw new Error("Name the unit: kubelet.");
    units.forEach(checkUnit);
    const target = `${node}/kubelet`;
    const observe = async () => (await lab.user.lab.status()).processes.find(({ name }) => name === target);
    const { state, restarts, lastExit } = (await observe()) ?? {};
    const isActive = state === "running" || state === "paused";
    const active = isActive ? "active" : state === "backoff" ? "activating" : "inactive";
    if (verb === "is-enabled") stdout("enabled\n");
    else if (verb === "is-active") stdout(`${active}\n`);
    else if (verb === "status") {
      const detail = isActive ? state : state === "backoff" ? "auto-restart" : "dead";
      stdout(`${isActive ? "●" : "○"} kubelet.service\n     Active: ${active} (${detail})\n   Restarts: ${restarts}\n`);
      stdout(`${lastExit === undefined ? "" : `  Last exit: ${lastExit}\n`}\n`);
      for (const line of lab.logs(target).slice(-statusLines)) stdout(formatEntry(node, line));
    } else if (verb === "stop") {
      if (active !== "inactive") await lab.user.lab.inject({ type: "kill", target, signal: "SIGTERM", hold: true });
      while ((await observe())?.state === "running") await delay(clock, stopPollMs, signal);
    } else if (verb === "restart" && isActive) await lab.user.lab.inject({ type: "restart", target });
    else if (!isActive && (verb !== "enable" || now)) await lab.user.lab.start(target);
    return isActive || (verb !== "status" && verb !== "is-active") ? 0 : 3;
  };

export const journalctl =
  (lab: VirtualLab, node: string): Command =>
  async ({ args, stdout, clock, signal }) => {
    const flags = parseFlags<{ unit: string; lines: string; since: string; follow: true }>(
      args,
      ...["-u, --unit <unit>", "-n, --lines <count>", "-S, --since <time>", "-f, --follow", "--no-pager", "-x", "-e", "-l"],
    );
    checkUnit(flags.unit ?? "kubelet");
    const sinceMs = flags.since === undefined ? 0 : parseSince(flags.since, clock.wallMs());
    const name = `${node}/kubelet`;
    const lines = lab.logs(name).filter((line) => timeOf(line) >= sinceMs);
    const shown = lines.slice(Math.max(0, lines.length - Number(flags.lines ?? (flags.follow ? statusLines : lines.length))));
    stdout(shown.map((line) => formatEntry(node, line)).join("") || "-- No entries --\n");
    if (flags.follow) await followLog(lab, name, signal, (line) => stdout(formatEntry(node, line)));
    return 0;
  };

/** Nodes are in UTC. */
function parseSince(text: string, nowMs: number): number {
  const [, count, unit] = /^-?(\d+) *([smh])[a-z]*(?: ago)?$/.exec(text) ?? [];
  if (count !== undefined) return nowMs - parseMilliseconds(count + unit);
  const [, date, time = "00:00"] =
    /^(\d{4}-\d\d-\d\d)(?: (\d\d:\d\d(?::\d\d)?))?$/.exec(text === "today" ? new Date(nowMs).toISOString().slice(0, 10) : text) ?? [];
  if (date === undefined) throw new Error(`Failed to parse timestamp: ${text}. Use "10 min ago", today or "YYYY-MM-DD HH:MM:SS".`);
  return Date.parse(`${date}T${time}Z`);
}
