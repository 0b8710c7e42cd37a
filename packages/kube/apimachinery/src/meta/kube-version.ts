// The order of API versions: stable before beta before alpha, newer before older, anything else after them by name.
// Source: k8s.io/apimachinery pkg/version/helpers.go CompareKubeAwareVersionStrings.
const versionPattern = /^v(\d+)(?:(alpha|beta)(\d+))?$/;
const stages = ["alpha", "beta"];

/** Negative when `a` is to be preferred to `b`. */
export function compareKubeVersions(a: string, b: string): number {
  const [left, right] = [versionPattern.exec(a), versionPattern.exec(b)];
  if (left === null || right === null) return left !== null ? -1 : right !== null ? 1 : a < b ? -1 : a > b ? 1 : 0;
  const stageOf = ([, , stage]: RegExpExecArray): number => (stage === undefined ? stages.length : stages.indexOf(stage));
  return stageOf(right) - stageOf(left) || Number(right[1]) - Number(left[1]) || Number(right[3] ?? 0) - Number(left[3] ?? 0);
}
