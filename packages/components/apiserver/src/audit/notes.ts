import type { Status } from "@lenj/apimachinery";
import { stringifyExactJSON } from "@lenj/apimachinery/schema";

/** What those who work on a request tell the audit log about it. Objects are made only where the log wants them. */
export interface AuditNotes {
  /** The first value of a key stays. `level`: the annotation holds a part of the object, so the level Metadata omits it. */
  annotate(key: string, value: string, level?: "Request"): void;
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

/** The value of an annotation that holds JSON, with the escapes of Go's encoder. */
export const annotationJSON = (value: object): string =>
  stringifyExactJSON(value).replace(/[<>&]/g, (char) => `\\u00${char.charCodeAt(0).toString(16)}`);
