import type { Status } from "@lenj/apimachinery";

/** What those who work on a request tell the audit log about it. Objects are made only where the log wants them. */
export interface AuditNotes {
  /** The first value of a key stays. */
  annotate(key: string, value: string): void;
  /** The object that came in. Its metadata completes the event's objectRef. */
  requestObject(object: () => unknown): void;
  requestPatch(patch: unknown): void;
  /** The object that goes out. */
  responseObject(object: () => unknown): void;
  /** The Status that goes out in place of an object. */
  responseStatus(status: Status): void;
}

export const unaudited: AuditNotes = {
  annotate: () => {},
  requestObject: () => {},
  requestPatch: () => {},
  responseObject: () => {},
  responseStatus: () => {},
};
