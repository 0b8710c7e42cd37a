// What a power-off did to the volumes of a node, and how to say it. Pure.
import { plural } from "@lenj/base";

/** What one volume lost, or why it lost nothing. */
export interface VolumeCut {
  /** "pvc/NAMESPACE/NAME", or "pod/NAMESPACE/NAME/VOLUME". */
  readonly volume: string;
  /** Why it kept its unsynced writes. Absent if it was cut. */
  readonly spared?: string | undefined;
  /** It was spared because the cut failed, so it may be in any state. */
  readonly hasFailed?: boolean | undefined;
  /** "all", "data" or "torn". Empty if it was spared. */
  readonly mode: string;
  readonly lostBytes: number;
  /** Those that lost most come first, up to `listedMax`. */
  readonly files: readonly { readonly path: string; readonly lostBytes: number }[];
  readonly fileCount: number;
  /** The creations, renames, deletions and resizes that were undone: the last `listedMax`, oldest first. */
  readonly changes: readonly string[];
  readonly changeCount: number;
  /** How long before the cut a sync, the kernel's writeback or a full cache last saved unsynced writes. Absent if none did. */
  readonly writtenBackAgoMs?: number | undefined;
}

/** What a power-off did to the volumes that the node's pods could write to. */
export interface PowerCut {
  readonly seed: number;
  readonly volumes: readonly VolumeCut[];
}

export const listedMax = 100;
const namedMax = 3;
/** Many stores sync once a second, so an earlier writeback hides nothing of their loss. */
const recentMsMax = 2_000;

const modeNotes: Readonly<Record<string, string>> = {
  all: "all that was not synced",
  data: "the data of unsynced files, and any later changes of names",
  torn: "a part of what was not synced (torn)",
};

/** A file name may have line breaks and escape sequences. */
const quoteIfOdd = (text: string): string => (/\p{Cc}/u.test(text) ? JSON.stringify(text) : text);

export const listSome = (items: readonly string[], count: number): string =>
  items.slice(0, namedMax).map(quoteIfOdd).join(", ") + (count > namedMax ? ` and ${count - namedMax} more` : "");

function describeVolume({ volume, mode, lostBytes, files, fileCount, changes, changeCount, writtenBackAgoMs: agoMs }: VolumeCut): string {
  const sizes = files.map(({ path, lostBytes }) => (fileCount === 1 ? path : `${path} (${lostBytes})`));
  const parts = [
    ...(fileCount > 0 ? [`${plural(lostBytes, "byte")} in ${listSome(sizes, fileCount)}`] : []),
    ...(changeCount > 0 ? [`the ${listSome(changes.toReversed(), changeCount)}`] : []),
  ];
  return parts.length === 0
    ? `${volume} had nothing unsynced${agoMs === undefined ? "" : ` (a sync or a writeback saved its cache ${Math.ceil(agoMs / 1_000)} s earlier)`}`
    : `${volume} lost ${mode === "data" && fileCount === 0 ? "a part of what was not synced" : modeNotes[mode]}: ${parts.join(", and ")}`;
}

/** One clause for each volume that was cut, the largest loss first. */
export const describeCut = ({ volumes }: PowerCut): string[] =>
  volumes
    .filter(({ spared }) => spared === undefined)
    .sort((a, b) => b.lostBytes - a.lostBytes)
    .map(describeVolume);

/** One short clause for all volumes. Undefined if none was cut. */
export function summarizeCut({ volumes }: PowerCut): string | undefined {
  const cut = volumes.filter(({ spared }) => spared === undefined);
  const total = (field: "lostBytes" | "changeCount"): number => cut.reduce((sum, volume) => sum + volume[field], 0);
  const loss = `${plural(total("lostBytes"), "unsynced byte")} and ${plural(total("changeCount"), "metadata change")}`;
  return cut.length === 0 ? undefined : `${plural(cut.length, "volume")} lost ${loss}`;
}

/** Stands for the volumes of a node whose kubelet has not announced them. */
export const allVolumesOf = (node: string): string => `the volumes of ${node}`;

/** One entry of "not checked" for each volume that was not cut, or had just been written back. */
export const describeSpared = ({ volumes }: PowerCut): string[] =>
  volumes.flatMap(({ volume, spared, writtenBackAgoMs: agoMs = recentMsMax }) => {
    if (spared !== undefined) return `loss of unsynced writes in ${volume} (${spared})`;
    return agoMs < recentMsMax ? `loss of writes older than ${agoMs} ms in ${volume} (a sync or a writeback had just saved them)` : [];
  });

/** One clause for each volume. */
export const describeLosses = (cut: PowerCut): string[] => [...describeCut(cut), ...describeSpared(cut).map((text) => `no ${text}`)];
