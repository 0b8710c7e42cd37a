/**
 * Whether a store of this version tells the progress of watches only after the events before it. Older ones may be early, and a
 * cache that believed them would miss changes. Source: k8s.io/apiserver pkg/storage/feature, etcd issues 15220 and 17507.
 */
export function isProgressReliable(version: string): boolean {
  const match = /^(\d+)\.(\d+)\.(\d+)/.exec(version);
  if (match === null) return false;
  const [major, minor, patch] = match.slice(1).map(Number) as [number, number, number];
  if (major !== 3) return major > 3;
  if (minor === 4) return patch >= 31;
  return minor === 5 ? patch >= 13 : minor > 5;
}
