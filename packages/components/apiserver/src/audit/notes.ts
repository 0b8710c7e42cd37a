/** What those who work on a request tell the audit log about it. Objects are made only where the log wants them. */
export interface AuditNotes {
  /** The first value of a key stays. */
  annotate(key: string, value: string): void;
  /** The object or patch that came in. */
  requestObject(object: () => unknown): void;
  /** The object that goes out. */
  responseObject(object: () => unknown): void;
}

export const unaudited: AuditNotes = { annotate: () => {}, requestObject: () => {}, responseObject: () => {} };
