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

const inLab = (names: readonly string[]): string[] => names.map((name) => `packages/lab/dist/${name}.js`);

/** Those that take other programs' places, and start the right one. */
export const starters: readonly string[] = inLab(["envtest/etcd", "envtest/kube-apiserver", "envtest/kubectl"]);

/** Commands of `lenj` that import hundreds of files. */
export const heavyCommands: readonly string[] = inLab(["commands/up", "commands/why"]);

/** Those that only a lab starts. */
export const labPrograms: readonly string[] = [
  ...inLab(["supervise", "together", "balance", "machine-side", "machines", "press", "deploy"]),
  "packages/kubelet/dist/drivers/pretend/main.js",
  mainOf("node-autoscaler"),
];
