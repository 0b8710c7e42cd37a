// What one play of a scenario has seen besides its responses. Watches and the webhook are shared by all scenarios on a cluster,
// and find the witness by the name of its namespace, which every object of the scenario contains.
import type { APIObject } from "./connection.js";
import type { Fields } from "./scenario.js";

export interface WatchEvent {
  readonly type: string;
  readonly object: APIObject;
}

export class Witness {
  /** By the path of the object. */
  readonly histories = new Map<string, WatchEvent[]>();
  readonly reviews: { readonly webhook: string; readonly request: Fields }[] = [];
  eventCount = 0;

  /** The objects that exist, by path. */
  objects(): Map<string, APIObject> {
    const last = [...this.histories].map(([path, events]) => [path, events.at(-1) as WatchEvent] as const);
    return new Map(last.filter(([, { type }]) => type !== "DELETED").map(([path, { object }]) => [path, object]));
  }
}

/** All namespaces have the same length, because the length of a name decides where generated names are cut. */
export const namespaceNumbered = (number: number): string => `tw${String(number).padStart(6, "0")}a`;

export const namespaceIn = (text: string): string => /tw\d{6}a/.exec(text)?.[0] ?? "";
