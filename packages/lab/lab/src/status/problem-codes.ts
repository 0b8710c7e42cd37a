// The codes of a lab's problems, and what the user can do about each. Each has an entry in docs/codes/status.yaml.

export interface Advice {
  readonly remedy?: (subject: string) => string;
  /** The problem stays until the user acts. The others may pass by themselves. */
  readonly needsUser?: true;
  /** It takes no replica out of its quorum. */
  readonly isWarning?: true;
}

const diagnose = (): string => "`lenj doctor` may find the cause";

export const adviceByCode = {
  "state-disk-full": { remedy: () => "free some space, and the lab recovers by itself" },
  "store-no-space": {
    remedy: () =>
      "restart the lab with a larger --component-arg store:--quota-backend-bytes=BYTES, or delete objects, and then compact, defragment and disarm the store with etcdctl",
  },
  "store-alarm": {},
  "store-no-leader": {},
  "store-member-failing": { remedy: (name) => `if its data is lost or damaged, \`lenj replace ${name}\` replaces it with a new one` },
  "store-quorum-lost": {
    remedy: () =>
      "too few members are left to replace it. If its data is lost or damaged, use `lenj rewind SNAPSHOT` or `lenj restore BACKUP`, " +
      "or start over with `lenj down --purge`",
  },
  "api-not-responding": {},
  "process-paused": { remedy: (name) => `\`lenj resume ${name}\``, needsUser: true },
  "process-stopped": { remedy: (name) => `\`lenj start ${name}\``, needsUser: true },
  "process-restarting": {},
  "process-not-ready": { remedy: diagnose },
  "process-partitioned": { remedy: () => "end that fault with `lenj clear --all`", needsUser: true },
  "node-powered-off": { remedy: (name) => `\`lenj power on ${name}\``, needsUser: true },
  "node-frozen": { remedy: (name) => `\`lenj resume ${name}\``, needsUser: true },
  "node-not-ready": { remedy: diagnose },
  "default-account-missing": { remedy: diagnose },
  "dns-not-answering": { remedy: () => "run `lenj doctor`; check the Corefile; a restart of the lab restores a deleted Service" },
  "start-unfinished": {},
  "default-account-disabled": { needsUser: true, isWarning: true },
  "dns-pod-missing": {
    remedy: () => "if it is scaled down, run `kubectl scale -n kube-system deployment/coredns --replicas=2`",
    needsUser: true,
    isWarning: true,
  },
  "pod-network-missing": {
    remedy: () => "install a CNI plugin, because this lab has no pod network of its own",
    needsUser: true,
    isWarning: true,
  },
  "two-pod-networks": { needsUser: true, isWarning: true },
  "load-balancer-address-taken": { remedy: () => "move the load balancer's pool", needsUser: true, isWarning: true },
  "proxy-pod-missing": { isWarning: true },
  "egress-failing": { isWarning: true },
  "cleanup-failing": { isWarning: true },
  "controller-failing": { isWarning: true },
} as const satisfies Record<string, Advice>;

export type ProblemCode = keyof typeof adviceByCode;

/** A lab that another release of Lenj runs may report other codes. */
export const adviceOf = (code: ProblemCode): Advice => adviceByCode[code] ?? {};
