// What happened to a lab, one line each: faults that the user made, and what its processes did. `lenj events` shows it.
import { appendFileSync, existsSync, mkdirSync, readFileSync } from "node:fs";
import type { Clock } from "@lenj/base";
import type { LabEvent, NewEvent } from "../../api/lab-client.js";
import { keepLogsBounded } from "../../state/drivers/rotate-logs.js";
import type { LabPaths } from "../../topology/config.js";
import { EventFeed } from "../event-feed.js";
import { decodeEventLine, encodeEventLine } from "../event-line.js";

/** While the disk is full, this many of the latest events wait in memory. */
const unwrittenMax = 1_000;

export const eventFileOf = (paths: LabPaths): string => `${paths.logs}/events.log`;

const readEvents = (paths: LabPaths): string => (existsSync(eventFileOf(paths)) ? readFileSync(eventFileOf(paths), "utf8") : "");

/** An EventFeed that starts with the events in the file, and appends new ones to it. Each supervisor has one, so it also starts log rotation. */
export class EventLog extends EventFeed {
  readonly #file: string;
  #unwritten: string[] = [];

  constructor(paths: LabPaths, clock: Clock) {
    super(
      clock,
      readEvents(paths)
        .split("\n")
        .flatMap((line) => decodeEventLine(line) ?? []),
    );
    this.#file = eventFileOf(paths);
    mkdirSync(paths.logs, { recursive: true });
    void keepLogsBounded(paths.logs);
  }

  /** Never throws: a full disk must not stop the caller from repairing the lab. */
  override add(given: NewEvent): LabEvent {
    const event = super.add(given);
    this.#unwritten.push(encodeEventLine(event));
    try {
      appendFileSync(this.#file, this.#unwritten.join(""), { mode: 0o600 });
      this.#unwritten = [];
    } catch {
      this.#unwritten = this.#unwritten.slice(-unwrittenMax);
    }
    return event;
  }
}
