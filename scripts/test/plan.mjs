// Which test files `npm test` runs, and in which order files start. Patterns are regular expressions on a file's path.

export const suiteOf = (path) => /\.(int|e2e|mutation)\.test\.ts$/.exec(path)?.[1] ?? "unit";

/** The quick run: the unit tests but the two longest simulations, the integration tests that take seconds, and one lab. */
export const quickFiles = [
  String.raw`(?<!\.(int|e2e|mutation)|/cluster-simulation|/every-fault)\.test\.ts$`,
  String.raw`/packages/[\w-]+/(base|client|component-base|controller-manager|dns|envtest|etcd-client|grpc|proxy|scheduler|streaming)/src/.*\.int\.`,
  String.raw`/packages/components/apiserver/src/(drivers|grpc)/.*\.int\.`,
  String.raw`/packages/in-process/cluster/src/drivers/(endpoint|ingress|manifest-files|webhooks)\.int\.`,
  String.raw`/packages/store/store/src/(client-flags|http|lock-election|store-cluster)\.int\.`,
  String.raw`/packages/test/e2e/src/smoke\.e2e\.`,
];

/** Longest first, so that no worker is left alone with a long file at the end. Jest knows durations only from an earlier run. */
const startOrder = [
  /\/(compose|course|chaos-examples|lab|clients|(pretend|fake)-nodes)\.e2e\./,
  /\/(install|dashboard|playground|grpc-clients|experiments|examples|state-directory|power-cut)\.e2e\./,
  /\/(failures|pod-faults|chaos-mesh|rootless|configure|process-backend|workloads|manual|leaders|hardships|faults|two-machines|node-groups|compact)\.e2e\./,
  /\.e2e\./,
  /\/(check-operator|course|differential|playground)\.int\./,
  /\/(campaign|etcdctl|chaos|flood|cri-contract|snapshot-resume)\.int\./,
  /\/(pod-fields|server|termination|store-failure|membership|data-directory|streams|store-cluster)\.int\./,
  /\/packages\/test\/simulator\/src\/.*simulation\.test\.|\/every-fault\.test\./,
  /\.int\./,
  /./,
];

export const startOrderOf = (path) => startOrder.findIndex((pattern) => pattern.test(path));
