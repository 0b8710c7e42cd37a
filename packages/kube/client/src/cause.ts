// Why a component sends a write: the earlier writes whose watch events triggered it. Lenj's API server records this in its journal, and
// other servers ignore the header.

export interface WriteCause {
  /** The resource versions of the watch events. Empty if something else triggered the write, such as a timer. */
  readonly revisions: readonly number[];
  /** The writer's reason, for people. */
  readonly because?: string | undefined;
}

/** A request header or gRPC metadata, such as "41 45;too few replicas". */
export const causeHeader = "lenj-cause";
/** Of more revisions, the first and the last ones are kept. */
const revisionsMax = 32;
/** A longer reason is cut off. */
const becauseLengthMax = 200;

export function formatCause({ revisions, because = "" }: WriteCause): string {
  const printable = because.slice(0, becauseLengthMax).replace(/[^ -~]/g, "?");
  return `${revisions.join(" ")};${printable.trimEnd()}`;
}

/** Ignores whatever is not a revision. */
export function parseCause(header: string): { readonly revisions: number[]; readonly because: string } {
  const [list = ""] = header.split(";", 1);
  const revisions = new Set(list.split(" ").flatMap((word) => (/^[1-9]\d*$/.test(word) ? [Number(word)] : [])));
  return { revisions: [...revisions], because: header.slice(list.length + 1) };
}

export function withRevision(revisions: readonly number[], revision: number | undefined): readonly number[] {
  if (revision === undefined || revisions.includes(revision)) return revisions;
  return [...(revisions.length < revisionsMax ? revisions : revisions.toSpliced(revisionsMax / 2, 1)), revision];
}

// Event handlers are synchronous, so one variable serves all informers of a process.
let current: number | undefined;

/**
 * Inside an informer's event handler, the revision of the write that the event reports. Undefined elsewhere, during the initial list, and
 * for a deletion that only a relist revealed.
 */
export const eventRevision = (): number | undefined => current;

export function handlingEvent(resourceVersion: string | undefined, runHandlers: () => void): void {
  const outer = current;
  current = Number(resourceVersion) || undefined;
  try {
    runHandlers();
  } finally {
    current = outer;
  }
}
