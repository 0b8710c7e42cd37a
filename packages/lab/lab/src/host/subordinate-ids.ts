// The ID map of a rootless lab's user namespace. Pure. Source: subuid(5), newuidmap(1).

/**
 * The arguments of newuidmap or newgidmap after the PID: `ownID` becomes 0, and the user's ranges follow from 1, as in rootless Podman.
 * `file` is the content of /etc/subuid or /etc/subgid. Undefined if the user has no range.
 */
export function planIDMap(file: string, user: { readonly username: string; readonly uid: number }, ownID: number): string | undefined {
  const ranges = [{ inside: 0, start: ownID, count: 1 }];
  let inside = 1;
  for (const [, owner, first, length] of file.matchAll(/^([^:\n]+):(\d+):([1-9]\d*)\s*$/gm)) {
    const [start, count] = [Number(first), Number(length)];
    // The kernel rejects the whole map if two ranges overlap.
    const overlaps = ranges.some((other) => start < other.start + other.count && other.start < start + count);
    if (overlaps || (owner !== user.username && owner !== String(user.uid))) continue;
    ranges.push({ inside, start, count });
    inside += count;
  }
  return ranges.length === 1 ? undefined : ranges.map((range) => `${range.inside} ${range.start} ${range.count}`).join(" ");
}

/** How many IDs, counted from 0, a result of `planIDMap` has. */
export const countIDs = (map: string): number => map.split(" ").reduce((sum, word, at) => sum + (at % 3 === 2 ? Number(word) : 0), 0);

/** `count` IDs from `lowest` or higher, above all ranges in `files`, as usermod takes them. */
export function freeIDRange(files: string, count = 65_536, lowest = 100_000): string {
  const start = Math.max(lowest, ...[...files.matchAll(/:(\d+):(\d+)/g)].map(([, first, length]) => Number(first) + Number(length)));
  return `${start}-${start + count - 1}`;
}
