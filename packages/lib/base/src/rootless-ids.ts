// How `lenj doctor` and a pod's events describe the user and group IDs of a rootless node.

/** How many IDs exist, counted from 0. */
export interface IDCounts {
  readonly users: number;
  readonly groups: number;
}

export const formatIDs = ({ users, groups }: IDCounts): string => `user IDs 0 to ${users - 1} and group IDs 0 to ${groups - 1}`;

export const describeIDLimit = (counts: IDCounts): string =>
  `only ${formatIDs(counts)} work on this rootless node. To get more, add subordinate IDs with ` +
  "`usermod --add-subuids RANGE --add-subgids RANGE` and restart the lab. `lenj doctor` prints the whole command";

/** `map` is the content of /proc/PID/uid_map or gid_map. */
export function countMappedIDs(map: string): number {
  return Math.max(0, ...[...map.matchAll(/(\d+) +\d+ +(\d+)/g)].map(([, first, count]) => Number(first) + Number(count)));
}
