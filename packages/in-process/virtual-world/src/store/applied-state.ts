// What a replica has applied, as the records of the API server's storage port.
import type { StorageChange, StoredRecord } from "@lenj/apiserver/core";
import { decodeUTF8 } from "@lenj/base/bytes";
import { decodeKeyValue, type EncodedKeyValue, endOfKeys } from "@lenj/mvcc";
import type { Replica } from "@lenj/store/testing";

export interface StateFollower {
  /** It gets only what is newer. */
  readonly revision: number;
  /** The replica starts with a newer state. */
  reset(records: readonly StoredRecord[], revision: number): void;
  onApplied(changes: readonly StorageChange[]): void;
}

/** Call it before the replica starts. Deferred deletions are not reported. */
export function followState({ watches, state: { space } }: Replica, follower: StateFollower): void {
  if (space.currentRevision > follower.revision) {
    const { values } = space.range({ start: "", end: endOfKeys }, { revision: 0, limit: 0, countOnly: false });
    follower.reset(values.map(recordOf), space.currentRevision);
  }
  const notify = watches.notify.bind(watches);
  watches.notify = (events) => {
    const newer = events.filter(({ main }) => main > follower.revision);
    if (newer.length > 0) follower.onApplied(newer.map(({ type, value }) => ({ type, ...recordOf(value) })));
    notify(events);
  };
}

function recordOf(encoded: EncodedKeyValue): StoredRecord {
  const { key, value, modRevision } = decodeKeyValue(encoded);
  return { key: decodeUTF8(key), value, revision: modRevision };
}
