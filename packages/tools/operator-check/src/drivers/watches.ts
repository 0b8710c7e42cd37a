// Relays the watches of one operator process, and holds back or expires them.
//
// W1. A watch delivers a prefix of its events, whole and in order.
import type { Readable, Writable } from "node:stream";
import type { KubeObject } from "@lenj/client";
import type { WatchEvent } from "../core/trace.js";

interface Watch {
  readonly resource: string;
  readonly response: Writable;
  readonly queue: string[];
  hasEnded: boolean;
}

export const failureStatus = (code: number, reason: string, message: string): object => ({
  kind: "Status",
  apiVersion: "v1",
  metadata: {},
  status: "Failure",
  message,
  reason,
  code,
});

export class Watches {
  readonly #open = new Set<Watch>();
  #hold: { readonly resource: string | undefined } | undefined;

  constructor(readonly onEvent: (event: WatchEvent) => void) {}

  get resources(): string[] {
    return [...new Set([...this.#open].map(({ resource }) => resource))];
  }

  isHeld(resource: string): boolean {
    return this.#hold !== undefined && (this.#hold.resource ?? resource) === resource;
  }

  /** Holds present and future watches of one resource, or of all. */
  hold(resource?: string): void {
    this.#hold = { resource };
  }

  release(): void {
    this.#hold = undefined;
    for (const watch of this.#open) this.#flush(watch);
  }

  /** Ends the held watches with 410 instead of their events. */
  expire(): void {
    const event = JSON.stringify({ type: "ERROR", object: failureStatus(410, "Expired", "too old resource version") });
    for (const watch of [...this.#open].filter(({ resource }) => this.isHeld(resource))) {
      watch.queue.splice(0, watch.queue.length, event);
      watch.hasEnded = true;
    }
    this.release();
  }

  relay(resource: string, source: Readable, response: Writable & { flushHeaders?(): void }, initialEvents: readonly object[] = []): void {
    if (response.destroyed) return void source.destroy();
    const watch: Watch = { resource, response, queue: [], hasEnded: false };
    this.#open.add(watch);
    response.flushHeaders?.();
    for (const event of initialEvents) response.write(`${JSON.stringify(event)}\n`);
    response.on("close", () => {
      this.#open.delete(watch);
      source.destroy();
    });
    let rest = "";
    source.setEncoding("utf8").on("data", (text: string) => {
      const lines = (rest + text).split("\n");
      rest = lines.pop() ?? "";
      for (const line of lines) {
        const { name, resourceVersion } = (JSON.parse(line) as { object: KubeObject }).object.metadata ?? {};
        if (name !== undefined) this.onEvent({ resource, name, revision: Number(resourceVersion) });
        watch.queue.push(line);
      }
      this.#flush(watch);
    });
    source.on("close", () => {
      watch.hasEnded = true;
      this.#flush(watch);
    });
  }

  #flush(watch: Watch): void {
    if (this.isHeld(watch.resource) || !this.#open.has(watch)) return;
    for (const line of watch.queue.splice(0)) watch.response.write(`${line}\n`);
    if (!watch.hasEnded) return;
    this.#open.delete(watch);
    watch.response.end();
  }
}
