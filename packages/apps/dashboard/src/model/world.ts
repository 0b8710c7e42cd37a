// What the dashboard's page knows of the lab, kept current by the messages that it gets. No DOM here.
import type { LabStatus } from "@lenj/lab";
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
}

export function nodeStatusOf(node: Partial<NodeView>, status: LabStatus | undefined): { tone: "good" | "warn" | "bad"; text: string } {
  if (status?.nodes.some(({ name, power }) => name === node.name && power === "off")) return { tone: "bad", text: "Powered off" };
  if (!node.isReady) return { tone: "bad", text: "Not Ready" };
  const warning = node.pressures?.[0] ?? (node.isCordoned && "Cordoned");
  return warning ? { tone: "warn", text: warning } : { tone: "good", text: node.isFake ? "Ready (fake)" : "Ready" };
}

/** "node-2" before "node-10". */
export function compareNames(a: string, b: string): number {
  if (a === b) return 0;
  const [left, right] = [stemOf(a), stemOf(b)];
  if (left !== right) return left < right ? -1 : 1;
  return Number(a.slice(left.length)) - Number(b.slice(right.length));
}

/** Without the digits at its end. */
function stemOf(name: string): string {
  let end = name.length;
  while (name.charAt(end - 1) >= "0" && name.charAt(end - 1) <= "9") end--;
  return name.slice(0, end);
}
