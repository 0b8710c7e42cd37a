// What the dashboard's page knows of the lab, kept current by the messages that it gets. No DOM here.
import type { DashboardMessage, Look, NodeView, PodView } from "./messages.js";
import type { Happening } from "./story.js";

/** Older ones are on record: `lenj events`. */
const happeningsMax = 2_000;

export class World {
  look: Look | undefined;
  nodes: readonly NodeView[] = [];
  happenings: readonly Happening[] = [];
  readonly pods = new Map<string, PodView>();

  apply(message: DashboardMessage): void {
    switch (message.type) {
      case "look":
        this.look = message;
        return;
      case "nodes":
        this.nodes = [...message.nodes].sort((a, b) => compareNames(a.name, b.name));
        return;
      case "story":
        this.happenings = [...this.happenings, ...message.happenings].slice(-happeningsMax);
        return;
      case "pods":
        for (const pod of message.changed) this.pods.set(pod.id, pod);
        for (const id of message.gone) this.pods.delete(id);
    }
  }

  /** For a page that starts over. */
  clear(): void {
    this.pods.clear();
    [this.look, this.nodes, this.happenings] = [undefined, [], []];
  }
}

/** "node-2" before "node-10". */
export function compareNames(a: string, b: string): number {
  const [, left = "", leftNumber = ""] = /^(.*?)(\d*)$/.exec(a) ?? [];
  const [, right = "", rightNumber = ""] = /^(.*?)(\d*)$/.exec(b) ?? [];
  if (left !== right) return left < right ? -1 : 1;
  return Number(leftNumber) - Number(rightNumber);
}
