// Who is served now, and who has to wait or come back later.
import { newTooManyRequests, StatusError } from "@lenj/apimachinery";
import type { RequestRecord, Seat } from "./record.js";

export interface FlowControl {
  /** Resolves when the request may go on. Throws Overloaded when it may not. */
  admit(record: RequestRecord, signal: AbortSignal): Seat | Promise<Seat>;
}

/** The server has too much to do. REST clients get this as plain text. */
export class Overloaded extends StatusError {
  constructor(retryAfterSeconds: number) {
    super(newTooManyRequests("Too many requests, please try again later.", retryAfterSeconds).status);
  }
}

const freeSeat: Seat = { headers: {}, release: () => {} };

/**
 * Counts what is worked on, and refuses what is beyond the limits; 0: no limit. System administrators are always served.
 * Source: k8s.io/apiserver pkg/server/filters/maxinflight.go.
 */
export function maxInFlight(limits: { readonly readOnly: number; readonly mutating: number }): FlowControl {
  const busy = { readOnly: 0, mutating: 0 };
  return {
    admit: (record) => {
      if (record.isLongRunning) return freeSeat;
      const kind = record.isMutating ? "mutating" : "readOnly";
      if (limits[kind] > 0 && busy[kind] >= limits[kind] && !record.actor.groups.includes("system:masters")) throw new Overloaded(1);
      busy[kind] += 1;
      return {
        headers: {},
        release: () => {
          busy[kind] -= 1;
        },
      };
    },
  };
}
