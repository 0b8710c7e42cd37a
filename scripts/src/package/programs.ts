// The programs of a cluster, by their places in a checkout.

export const mainOf = (name: string): string => `packages/${name}/dist/main.js`;

/** Those that people start themselves, too. */
export const processes = [
  "apiserver",
  "controller-manager",
  "dns",
  "ingress",
  "kubelet",
  "proxy",
  "runtime",
  "scheduler",
  "store",
] as const;

const inPackage = (name: string, files: readonly string[]): string[] => files.map((file) => `packages/${name}/dist/${file}.js`);

/** Those that take other programs' places, and start the right one. */
export const starters: readonly string[] = inPackage("envtest", ["bin/etcd", "bin/kube-apiserver", "bin/kubectl"]);

/** Commands of `lenj` that import hundreds of files. */
export const heavyCommands: readonly string[] = inPackage("cli", ["actions/up", "actions/why"]);

/** Those that only a lab or a campaign starts. */
export const labPrograms: readonly string[] = [
  ...inPackage("lab", ["bin/supervise", "bin/combined", "bin/balancer", "bin/host-helper", "bin/remote-hosts", "bin/stress", "deploy"]),
  ...inPackage("lab", ["bin/supervise-processes", "bin/process-agent", "bin/intercept", "bin/chaos-mesh"]),
  "packages/fake-nodes/dist/main.js",
  mainOf("node-autoscaler"),
  ...inPackage("operator-check", ["bin/worker"]),
];
