// What the commands for envtest answer to --help: at once, for envtest asks before every start which flags there are.

export function isAskedForHelp(args: readonly string[]): boolean {
  return args.includes("--help") || args.includes("-h");
}

export const etcdUsage = `Lenj's store as the etcd of an envtest environment.

Usage:
  etcd [flags]

It takes etcd's flags; lenj-store --help lists them. One that envtest looks for:
      --unsafe-no-fsync
          Accepted and ignored: acknowledged writes are always synced to disk
`;

export const apiserverUsage = `Lenj's api-server as the kube-apiserver of an envtest environment.

Usage:
  kube-apiserver [flags]

It takes the flags that lenj-apiserver --help lists. Upstream's flags for logs, profiling and cache sizes are ignored, and others are refused.
`;
