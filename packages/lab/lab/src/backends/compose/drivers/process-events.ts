// Records the starts and exits of a Compose lab's processes, as a supervisor does. Docker reports those of containers, and a node's
// container prints those of its components (deploy/run.sh, deploy/node.sh).
//
// Owns:  one `docker events`, and one `docker logs` for each running node. They end with `signal`.
import { spawn } from "node:child_process";
import { constants } from "node:os";
import { createInterface } from "node:readline";
import type { EventFeed } from "../../../events/event-feed.js";
import { exitEvent, startEvent } from "../../../events/status-changes.js";
import { type Container, isNode, lasting, nameOf, nodeParts } from "../status.js";
import type { Targets } from "./targets.js";

/** An exit within this time of a signal from the user counts as requested. A node may take that long to shut down. */
const requestedMsMax = 45_000;

interface DockerEvent {
  readonly Action: "start" | "kill" | "die";
  readonly Actor: { readonly ID: string; readonly Attributes: { readonly exitCode?: string } };
  readonly timeNano: number;
}

/** Docker and the shell report death by a signal as 128 plus its number. */
const describeExit = (code: number): string =>
  Object.entries(constants.signals).find(([, number]) => number === code - 128)?.[0] ?? `exit code ${code}`;

export async function recordProcesses({ engine, signalledMs }: Targets, events: EventFeed, signal: AbortSignal): Promise<void> {
  const linesOf = (until: AbortSignal, ...args: string[]): AsyncIterable<string> => {
    const child = spawn("docker", args, { stdio: ["ignore", "pipe", "ignore"], windowsHide: true, signal: until });
    // The lines end, which is all that the reader needs to know.
    return createInterface({ input: child.on("error", () => {}).stdout });
  };
  const down = new Set<string>();
  const onStart = (subject: string): void => {
    down.delete(subject);
    events.add({ subject, ...startEvent });
  };
  const onExit = (subject: string, code: number, host: string): void => {
    if (down.has(subject)) return;
    const isAsked = [subject, host].some((name) => Date.now() - (signalledMs.get(name) ?? 0) < requestedMsMax);
    signalledMs.delete(subject);
    down.add(subject);
    events.add({ subject, ...exitEvent(describeExit(code), isAsked) });
  };
  const startSeconds = Date.now() / 1_000;
  const [followers, exitSeconds] = [new Map<string, AbortController>(), new Map<string, number>()];
  const follow = async (node: Container): Promise<void> => {
    if (followers.has(node.Id)) return;
    const [exited, since] = [new AbortController(), exitSeconds.get(node.Id) ?? startSeconds];
    followers.set(node.Id, exited);
    for await (const line of linesOf(AbortSignal.any([signal, exited.signal]), "logs", "--follow", `--since=${since}`, node.Id)) {
      const [, part = "", code] = /^lenj: (\S+) (?:started|exited with (\d+))$/.exec(line) ?? [];
      if (!nodeParts.includes(part) || exited.signal.aborted) continue;
      if (code === undefined) onStart(`${nameOf(node)}/${part}`);
      else onExit(`${nameOf(node)}/${part}`, Number(code), nameOf(node));
    }
  };

  let containers = await engine.containers();
  for (const node of containers.filter((one) => isNode(one) && one.State.Pid !== 0)) void follow(node);
  const filters = [...engine.filters, "event=start", "event=kill", "event=die"].map((filter) => `--filter=${filter}`);
  for await (const line of linesOf(signal, "events", `--since=${startSeconds}`, "--format={{json .}}", ...filters)) {
    const { Action, Actor, timeNano } = JSON.parse(line) as DockerEvent;
    if (!containers.some(({ Id }) => Id === Actor.ID)) containers = await engine.containers().catch(() => containers);
    const container = lasting(containers).find(({ Id }) => Id === Actor.ID);
    if (container === undefined) continue;
    const name = nameOf(container);
    if (Action === "kill") signalledMs.set(name, Date.now());
    else if (Action === "start" && !isNode(container)) onStart(name);
    else if (Action === "start") void follow(container);
    else {
      followers.get(Actor.ID)?.abort();
      followers.delete(Actor.ID);
      exitSeconds.set(Actor.ID, timeNano / 1e9);
      const subjects = isNode(container) ? nodeParts.map((part) => `${name}/${part}`) : [name];
      for (const subject of subjects) onExit(subject, Number(Actor.Attributes.exitCode), name);
      signalledMs.delete(name);
    }
  }
}
