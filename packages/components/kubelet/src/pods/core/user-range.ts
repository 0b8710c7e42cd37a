// User namespace ID ranges for pods with hostUsers: false. UID 0 in the pod is an unprivileged user on the node. Upstream: pkg/kubelet/userns.

/** How many users a pod has: what images expect, "nobody" among them. */
export const usersPerPod = 65_536;
/** Ranges of the node's users that pods can have; the first one is the node's own. */
const rangesMax = 1_024;

/** The node's user that is the pod's user 0. */
export interface UserRange {
  readonly firstID: number;
}

/** The lowest range that no pod has; undefined when all are taken. */
export function freeUserRange(taken: readonly UserRange[]): UserRange | undefined {
  const firsts = new Set(taken.map((range) => range.firstID));
  for (let position = 1; position <= rangesMax; position += 1) {
    if (!firsts.has(position * usersPerPod)) return { firstID: position * usersPerPod };
  }
  return undefined;
}
