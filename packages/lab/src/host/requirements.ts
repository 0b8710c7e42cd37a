// What a lab requires of the host, and the messages for what is missing. Pure.

/** A command that must be on the PATH, and the Debian package that provides it. */
export interface RequiredCommand {
  readonly command: string;
  readonly debianPackage: string;
  readonly purpose: string;
  /** A lab works without it. It is installed only together with required commands. */
  readonly isOptional?: true;
}

export const requiredCommands: readonly RequiredCommand[] = [
  { command: "ip", debianPackage: "iproute2", purpose: "create the lab's network" },
  { command: "nft", debianPackage: "nftables", purpose: "make Services reachable" },
  { command: "conntrack", debianPackage: "conntrack", purpose: "show traffic on the dashboard", isOptional: true },
  { command: "unshare", debianPackage: "util-linux", purpose: "create the namespaces of the lab and its nodes" },
  { command: "nsenter", debianPackage: "util-linux", purpose: "start processes in the lab's namespaces" },
  { command: "mount", debianPackage: "mount", purpose: "mount the nodes' file systems" },
  { command: "sh", debianPackage: "dash", purpose: "run a node's init process" },
];

export const describeMissing = ({ command, debianPackage, purpose }: RequiredCommand): string =>
  `The command "${command}" is missing (Debian package ${debianPackage}). It is needed to ${purpose}.`;

export const describePlatformProblem = (platform: string): string | undefined =>
  platform === "linux"
    ? undefined
    : `Cannot run a lab on ${platform}: it needs Linux namespaces. Use a Linux VM or the Compose lab (deploy/README.md).`;

/** `error` is the kernel's message. */
export function describeNamespaceProblem(isRoot: boolean, error: string): string {
  const problem = isRoot
    ? "Cannot create network, mount and PID namespaces (the capability CAP_SYS_ADMIN is missing)"
    : "Cannot create a user namespace (user.max_user_namespaces, kernel.unprivileged_userns_clone or an AppArmor policy forbids it)";
  return `${problem}: ${error.trim()}. ${isRoot ? "Grant the capability" : "Run as root, allow user namespaces"}, or use the Compose lab (deploy/README.md).`;
}

/** Printed when a rootless lab starts. */
export const rootlessLimits =
  "Without root: no cgroup limits or usage metrics for containers, and every container runs as one user ID (runAsUser other than 0 fails).";
