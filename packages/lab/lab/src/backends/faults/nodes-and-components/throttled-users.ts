/** Whom a process is to the api-server. Undefined: it asks nothing of it. */
export function subjectsOf(process: string): object[] | undefined {
  const user = (name: string): object => ({ kind: "User", user: { name } });
  const kubelet = /^([a-z0-9-]+-\d+)\/kubelet$/.exec(process)?.[1];
  if (kubelet !== undefined) return [user(`system:node:${kubelet}`)];
  if (/^scheduler-\d+$/.test(process)) return [user("system:kube-scheduler")];
  // Each controller has a service account of its own.
  if (/^controller-manager-\d+$/.test(process))
    return [user("system:kube-controller-manager"), { kind: "Group", group: { name: "system:serviceaccounts:kube-system" } }];
  return undefined;
}

export const canThrottle = (process: string): boolean => subjectsOf(process) !== undefined;
