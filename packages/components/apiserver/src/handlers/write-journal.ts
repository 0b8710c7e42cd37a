// The journal of the writes that this server has stored, with the causes that their senders gave. It holds no object contents.
import type { Clock } from "@lenj/base";
import { Journal } from "@lenj/base/journal";
import { parseCause } from "@lenj/client/cause";
import type { ChangeResult } from "../resources/object-store.js";
import type { Call } from "./call.js";

export interface RecordedWrite {
  readonly revision: number;
  readonly user: string;
  /** The request's verb. A graceful "delete" only marks the object, and a "patch" of its finalizers can remove it. */
  readonly verb: string;
  readonly isRemoved: boolean;
  readonly group: string;
  readonly version: string;
  readonly resource: string;
  readonly subresource: string;
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  /** The revisions of earlier writes. Empty if the cause is unknown. */
  readonly causes: readonly number[];
  readonly because: string;
}

type Stored = Pick<RecordedWrite, "revision" | "user" | "verb" | "isRemoved" | "subresource" | "namespace" | "name" | "uid"> & {
  readonly type: Pick<Call["endpoint"]["declaration"], "gvk" | "plural">;
  readonly header: string;
};

const writesMax = 8_192;
/** A longer header is ignored. */
const headerLengthMax = 1_024;

export class WriteJournal extends Journal<Stored, RecordedWrite> {
  constructor(clock: Clock) {
    super(clock, writesMax, formatWrite);
  }

  /** `verb` is for the server's own writes, whose calls have none. */
  record(call: Call, verb: string, { state, change }: ChangeResult): void {
    const { declaration: type, subresource } = call.endpoint;
    if (change === "kept" || isRoutine(type, verb)) return;
    const { cause = "" } = call;
    const { namespace = "", name = "", uid = "" } = state.object.metadata ?? {};
    this.append({
      revision: state.revision,
      user: call.user.username,
      verb: call.verb ?? verb,
      isRemoved: change === "removed",
      type,
      subresource: subresource?.name ?? "",
      namespace,
      name,
      uid,
      header: cause.length > headerLengthMax ? "" : cause,
    });
  }
}

/** Events and Lease renewals would displace all other writes. */
function isRoutine({ gvk: { group }, plural }: Stored["type"], verb: string): boolean {
  if (plural === "events") return group === "" || group === "events.k8s.io";
  return plural === "leases" && group === "coordination.k8s.io" && verb === "update";
}

function formatWrite({ type, header, ...write }: Stored): RecordedWrite {
  const { revisions, because } = parseCause(header);
  // A cause precedes its effect, whatever a client claims, so the graph has no cycles.
  return { ...write, ...type.gvk, resource: type.plural, causes: revisions.filter((cause) => cause < write.revision), because };
}
