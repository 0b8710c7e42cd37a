// Checks that the API was linearizable, and that watches delivered every change in order. Pure.
//
// Every object is a counter that starts at 0. A writer reads it, adds one, and updates it with the resourceVersion that it read as the
// precondition. A correct api-server therefore gives each value to exactly one write and one resourceVersion, and the values order the
// history without a search. A write with an unknown outcome may be applied at any later time, or never.
import { countBefore, getOrInsert } from "@lenj/base";
import type { CounterCall, CounterRead, CounterState, CounterWrite, History, WatchedChange, WatchRecord } from "../record.js";

export interface Breach {
  readonly atMs: number;
  readonly text: string;
}

/** Proof that a counter had reached a state by `atMs`: an acknowledgement, a read or a watch event. */
interface Sighting extends CounterState {
  readonly atMs: number;
}

/** Everything that is known about one value of a counter. */
interface Evidence {
  /** The earliest first. */
  readonly sightings: Sighting[];
  readonly writes: CounterWrite[];
}

/** All violations, the earliest first. */
export function checkHistory({ calls, watches, final }: History): Breach[] {
  const events = new Map<string, WatchedChange[]>([...calls.keys()].map((key) => [key, []]));
  for (const change of watches.flatMap(({ changes }) => changes)) events.get(change.key)?.push(change);
  const counters = [...calls].map(([key, own]) => checkCounter(key, own, events.get(key) ?? [], final));
  const stored = counters.flatMap(({ states }) => states).sort((a, b) => a.resourceVersion - b.resourceVersion);
  return [...counters.flatMap(({ breaches }) => breaches), ...checkWatches(watches, stored)].sort((a, b) => a.atMs - b.atMs);
}

/** `states` are those that the counter undisputedly had. A watch is not blamed for missing any other. */
function checkCounter(
  key: string,
  calls: readonly CounterCall[],
  events: readonly Sighting[],
  final: History["final"],
): { breaches: Breach[]; states: WatchedChange[] } {
  const sightings = [...calls.flatMap(sightingsOf), ...events].sort((a, b) => a.atMs - b.atMs);
  const floorAt = createFloor(sightings);
  const reads = calls.filter((call): call is CounterRead => call.type === "read");
  const stale = reads.filter(({ atMs, state }) => state !== undefined && state.value < floorAt(atMs));
  const staleValues = new Set(stale.map(({ state }) => state?.value));
  const breaches: Breach[] = [];
  const report = (atMs: number, text: string): void => void breaches.push({ atMs, text: `${key}: ${text}` });
  const states: WatchedChange[] = [];
  const lost = new Set<number>();
  const finalValue = final?.values.get(key) ?? Number.POSITIVE_INFINITY;

  for (const [value, evidence] of collectEvidence(calls, sightings)) {
    const first = evidence.sightings[0];
    if (first === undefined) continue;
    const acknowledged = evidence.writes.filter(({ outcome }) => outcome === "acknowledged");
    const isRepeated =
      acknowledged.length > 1 || evidence.sightings.some(({ resourceVersion }) => resourceVersion !== first.resourceVersion);
    const which = `the ${acknowledged.length > 0 ? "acknowledged" : "observed"} write of ${value} was lost`;
    const previous = states.at(-1);
    // A write that timed out may be applied even after the last LIST.
    if (finalValue < value && first.atMs < (final?.atMs ?? 0)) {
      lost.add(value);
      report(first.atMs, `${which}: the object holds ${finalValue} after the run`);
    } else if (isRepeated && staleValues.has(value - 1)) {
      lost.add(value);
      report(first.atMs, `${which}: a later read returned ${value - 1}, and ${value} was written again`);
    } else if (isRepeated || acknowledged.some(({ atMs }) => floorAt(atMs) >= value)) {
      report(first.atMs, `more than one update from ${value - 1} to ${value} succeeded with the same resourceVersion precondition`);
    } else if (value !== 0 && !evidence.writes.some((write) => mayHaveApplied(write) && write.atMs <= first.atMs)) {
      report(
        first.atMs,
        `the object held ${value}, but ${evidence.writes.length > 0 ? "every write of that value until then was refused" : "no client wrote that value"}`,
      );
    } else if (previous !== undefined && previous.resourceVersion >= first.resourceVersion) {
      report(
        first.atMs,
        `${value} has resourceVersion ${first.resourceVersion}, but the earlier ${previous.value} has ${previous.resourceVersion}`,
      );
    } else states.push({ key, ...first });
  }

  for (const { atMs, endMs, state } of stale)
    if (!lost.has((state?.value ?? 0) + 1))
      report(endMs, `a stale read returned ${state?.value} after the write of ${floorAt(atMs)} had completed`);
  const missing = reads.find(({ state }) => state === undefined);
  if (missing !== undefined) report(missing.endMs, "a read did not find the object, although its creation was acknowledged");
  return { breaches, states };
}

const mayHaveApplied = ({ outcome }: CounterWrite): boolean => outcome === "acknowledged" || outcome === "unknown";

function sightingsOf(call: CounterCall): Sighting[] {
  if (call.type === "read") return call.state === undefined ? [] : [{ atMs: call.endMs, ...call.state }];
  return call.outcome === "acknowledged" ? [{ atMs: call.endMs, value: call.value, resourceVersion: call.resourceVersion ?? 0 }] : [];
}

/** In the order of the values. */
function collectEvidence(calls: readonly CounterCall[], sightings: readonly Sighting[]): [number, Evidence][] {
  const byValue = new Map<number, Evidence>();
  const of = (value: number): Evidence => getOrInsert(byValue, value, () => ({ sightings: [], writes: [] }));
  for (const sighting of sightings) of(sighting.value).sightings.push(sighting);
  for (const call of calls) if (call.type === "write") of(call.value).writes.push(call);
  return [...byValue].sort(([a], [b]) => a - b);
}

/** Returns a function that gives the highest value seen before a moment. `sightings` are in the order of time. */
function createFloor(sightings: readonly Sighting[]): (atMs: number) => number {
  const highest: number[] = [0];
  for (const { value } of sightings) highest.push(Math.max(highest.at(-1) as number, value));
  return (atMs) => highest[countBefore(sightings, (sighting) => sighting.atMs < atMs)] as number;
}

/** `stored` is in the order of resourceVersions. A relist excuses only the changes between the end of one watch and the next LIST. */
function checkWatches(watches: readonly WatchRecord[], stored: readonly WatchedChange[]): Breach[] {
  const breaches: Breach[] = [];
  const countUpTo = (version: number): number => countBefore(stored, ({ resourceVersion }) => resourceVersion <= version);
  for (const { fromVersion, untilVersion, changes } of watches) {
    let version = fromVersion;
    for (const { atMs, key, resourceVersion } of changes) {
      if (resourceVersion <= version)
        breaches.push({ atMs, text: `${key}: a watch delivered resourceVersion ${resourceVersion} after ${version}` });
      version = Math.max(version, resourceVersion);
    }
    const delivered = new Set(changes.map(({ resourceVersion }) => resourceVersion));
    for (const { atMs, key, value, resourceVersion } of stored.slice(countUpTo(fromVersion), countUpTo(untilVersion)))
      if (!delivered.has(resourceVersion))
        breaches.push({ atMs, text: `${key}: a watch missed the change to ${value} (resourceVersion ${resourceVersion})` });
  }
  return breaches;
}
